using System.Runtime;
using System.Runtime.CompilerServices;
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
    public void A_method_of_a_base_class_is_prepared_for_a_call_through_an_interface()
    {
        var derived = (ICloneable)Activator.CreateInstance<Derived>();
        new Precompiler(typeof(Derived).Assembly).Compile(typeof(Derived));

        var before = JitInfo.GetCompiledMethodCount(currentThread: true);
        derived.Clone();

        Assert.Equal(before, JitInfo.GetCompiledMethodCount(currentThread: true));
    }

    [Fact]
    public void All_code_of_a_failover_can_be_prepared() => Assert.Null(Xunit.Record.Exception(
        () => new Precompiler(typeof(Replica).Assembly).Compile(typeof(PrimaryBackupReplica), typeof(ReplicationCodec))));

    private readonly record struct Item(string Text);

    private class Base : ICloneable
    {
        [MethodImpl(MethodImplOptions.NoInlining)]
        public object Clone() => this;
    }

    private sealed class Derived : Base;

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
