using Actors.Membership;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;

namespace Actors.Tests.ReplicationTests;

/// <summary>What the library keeps of a call does not change when the caller reuses its buffer.</summary>
public sealed class ReusedBufferTests
{
    [Fact]
    public void A_command_its_token_and_a_query_keep_their_bytes()
    {
        List<object> sent = [];
        var group = new GroupHandle(new GroupId("stock"), sent.Add, sent.Add);
        byte[] buffer = [1, 2];

        _ = group.SubmitAsync(buffer.AsMemory(0, 1), token: buffer.AsMemory(1));
        _ = group.QueryAsync(buffer);
        Array.Clear(buffer);

        Assert.Equal([1], Assert.IsType<Submit>(sent[0]).Command.ToArray());
        Assert.Equal([2], Assert.IsType<Submit>(sent[0]).Token.ToArray());
        Assert.Equal([1, 2], Assert.IsType<Query>(sent[1]).Content.ToArray());
    }

    [Fact]
    public void Each_step_of_a_transaction_keeps_its_bytes()
    {
        var transaction = new KeyValueTransaction();
        var buffer = new byte[1];

        for (buffer[0] = 1; buffer[0] <= 2; buffer[0]++)
            transaction.Put(buffer, buffer);

        Assert.Equal([1, 1, 2, 2], transaction.Steps.SelectMany(step => step.Key.ToArray().Concat(step.Value.ToArray())));
    }
}
