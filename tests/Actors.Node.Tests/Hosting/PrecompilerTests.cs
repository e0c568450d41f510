using System.Runtime;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.PrimaryBackup;

namespace Actors.Tests.HostingTests;

public sealed class PrecompilerTests
{
    [Fact]
    public void The_first_call_of_prepared_code_compiles_nothing()
    {
        var cold = new Cold();
        new Precompiler(typeof(Cold).Assembly).Compile(typeof(Cold));

        var before = JitInfo.GetCompiledMethodCount(currentThread: true);
        var text = cold.ToString();
        var after = JitInfo.GetCompiledMethodCount(currentThread: true);

        Assert.Equal(("1", before), (text, after));
    }

    [Fact]
    public void All_code_of_a_failover_can_be_prepared() => Assert.Null(Xunit.Record.Exception(
        () => new Precompiler(typeof(Replica).Assembly).Compile(typeof(PrimaryBackupReplica), typeof(ReplicationCodec))));

    private readonly record struct Item(string Text);

    private sealed class Cold
    {
        public override string ToString()
        {
            var items = new Queue<Item>(1);
            items.Enqueue(new Item("1"));
            return items.Dequeue().Text;
        }
    }
}
