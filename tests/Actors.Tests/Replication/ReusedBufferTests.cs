using System.Threading.Channels;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.KeyValue;
using Actors.Storage;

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

        _ = group.TrySubmitAsync(buffer.AsMemory(0, 1), token: buffer.AsMemory(1));
        _ = group.TryQueryAsync(buffer);
        Array.Clear(buffer);

        Assert.Equal([1], Assert.IsType<Submit>(sent[0]).Command.ToArray());
        Assert.Equal([2], Assert.IsType<Submit>(sent[0]).Token.ToArray());
        Assert.Equal([1, 2], Assert.IsType<Query>(sent[1]).Content.ToArray());
    }

    [Fact]
    public void A_put_keeps_its_key_its_value_and_its_token()
    {
        List<object> sent = [];
        var client = new KeyValueClient(new GroupHandle(new GroupId("stock"), sent.Add, sent.Add));
        byte[] buffer = [1];

        _ = client.TryPutAsync(buffer, buffer, token: buffer);
        Array.Clear(buffer);

        var submit = Assert.IsType<Submit>(sent[0]);
        var put = KeyValueCodec.ReadCommand(submit.Command.Span);
        byte[] kept = [.. put.Key, .. put.Value, .. submit.Token.Span];
        Assert.Equal([1, 1, 1], kept);
    }

    [Fact]
    public async Task A_cancelled_read_that_asks_again_keeps_its_key()
    {
        var queries = Channel.CreateUnbounded<Query>();
        var client = new KeyValueClient(new GroupHandle(new GroupId("stock"), m => queries.Writer.TryWrite((Query)m), _ => { }));
        using var cancellation = new CancellationTokenSource();
        byte[] buffer = [1];
        var read = client.TryGetRecentAsync(buffer, ReadMode.Stale, cancellation.Token, atLeast: 2);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read);

        Array.Clear(buffer);
        byte[] absent = [0];
        var first = await queries.Reader.ReadAsync();
        first.Complete(new GroupReply(Outcome.Ok, absent, Index: 1, TimeSpan.Zero, Error: ""));

        var second = await queries.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(first.Content.ToArray(), second.Content.ToArray());
    }

    [Fact]
    public async Task The_replica_has_its_own_prefix_of_a_cancelled_watch()
    {
        List<object> sent = [];
        var group = new GroupHandle(new GroupId("stock"), sent.Add, sent.Add);
        byte[] buffer = [1];
        await using var watch = group.WatchAsync(buffer, after: null, new CancellationToken(canceled: true)).GetAsyncEnumerator();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch.MoveNextAsync().AsTask());
        Array.Clear(buffer);

        Assert.Equal([1], Assert.IsType<Subscribe>(sent[0]).Prefix.ToArray());
    }

    [Fact]
    public void Each_operation_of_a_write_set_keeps_its_bytes()
    {
        var writes = new WriteSet();
        byte[] buffer = [1];

        writes.Put(Table.State, buffer, buffer);
        writes.Delete(Table.State, buffer);
        writes.DeleteRange(Table.State, buffer, buffer);
        Array.Clear(buffer);

        Assert.Equal([1, 1, 1, 1, 1], writes.Operations.SelectMany(each => each.Key.ToArray().Concat(each.Value.ToArray())));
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
