using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Broadcast;
using Actors.Hosting;
using Actors.HttpCache;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Tests.TypedTests;
using Actors.Typed;

namespace Actors.Tests.Api;

/// <summary>The cancellation of public calls, and the check of their results.</summary>
public sealed class CallTests
{
    [Fact]
    public void Every_public_call_that_waits_has_a_form_with_a_cancellation_token()
    {
        var calls = (
            from assembly in (Assembly[])[typeof(IReplication).Assembly, typeof(IGroupCatalog).Assembly, typeof(HttpCachePurge).Assembly]
            from type in assembly.ExportedTypes
            from method in type.GetMethods()
            where method.ReturnType.IsAssignableTo(typeof(Task)) && !method.IsDefined(typeof(EditorBrowsableAttribute))
            let parameters = method.GetParameters().Select(parameter => parameter.ParameterType)
            let all = method.IsDefined(typeof(ExtensionAttribute)) ? parameters : parameters.Prepend(type)
            group all.Contains(typeof(CancellationToken))
                by $"{method.Name}({string.Join(", ", all.Where(each => each != typeof(CancellationToken)))})").ToList();

        Assert.InRange(calls.Count, 80, int.MaxValue);
        Assert.Equal([], calls.Where(forms => !forms.Contains(true)).Select(forms => forms.Key));
    }

    [Fact]
    public async Task A_cancelled_token_sends_nothing()
    {
        var map = new KeyValueClient(new AppliedGroup(new KeyValueMachine()));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => map.PutAsync("k", "v", new CancellationToken(true)));
        Assert.False((await map.GetAsync("k", CancellationToken.None)).Found);
    }

    [Fact, Gate]
    public void A_cancellation_ends_the_waiting_and_the_caller_may_reuse_its_buffer()
    {
        using var nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new KeyValueMachine());
        using var cancellation = new CancellationTokenSource();
        var group = nodes.Client(SimulatedNodes.Names[0]);
        var buffer = KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = "k"u8, Value = "v"u8 });

        var put = group.SubmitAsync(buffer, cancellation.Token);
        cancellation.Cancel();
        Array.Clear(buffer);

        Assert.True(put.IsCanceled);
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal("v", nodes.Await(new KeyValueClient(group).GetAsync("k")).Value.ToText());
    }

    [Fact]
    public async Task A_released_call_that_passes_default_for_an_option_still_compiles()
    {
        var map = new KeyValueClient(new AppliedGroup(new KeyValueMachine()));
        var stock = new TypedGroup<Stock.Receive, long>(new AppliedGroup(new Stock()), Stock.Codec);

        Assert.Equal(0, (await map.IncrementAsync("k", default)).Number);
        Assert.True((await map.PutAsync("k", "v", default, default)).Changed);
        Assert.Equal(2, await stock.SubmitAsync(new("apples", 2), default));
    }

    [Fact]
    public async Task EnsureSuccess_throws_for_a_failed_request_and_for_a_failed_condition()
    {
        var map = new KeyValueClient(new AppliedGroup(new KeyValueMachine()));
        var revision = (await map.TryPutAsync("k", "v")).EnsureSuccess().Revision;
        var taken = await map.TryPutAsync("k", "w", Precondition.IfMissing);
        var large = await map.TryPutAsync(new string('k', 2000), "v");

        Assert.Equal(
            $"the request failed (Failed): its condition does not hold, and the key has revision {revision}",
            Failure(taken.EnsureSuccess).Message);
        Assert.Equal(Outcome.TooLarge, Failure(large.EnsureSuccess).Outcome);
        Assert.False((await map.TryDeleteAsync("missing")).EnsureSuccess().Changed);
    }

    [Fact]
    public void EnsureSuccess_never_says_that_a_request_without_an_answer_was_not_applied()
    {
        Assert.False(Failure(() => new GroupReply(Outcome.Unknown, default, 0, default, "no answer").EnsureSuccess()).NotApplied);
        Assert.False(Failure(() => (BroadcastResult.Unknown, default(MessageId)).EnsureSuccess()).NotApplied);
        Assert.False(Failure(() => (GroupCreation.Unknown, "no answer").EnsureSuccess()).NotApplied);
        Assert.True(Failure(() => (BroadcastResult.Overloaded, default(MessageId)).EnsureSuccess()).NotApplied);
        Assert.True(Failure(() => (GroupCreation.Exists, "it exists").EnsureSuccess()).NotApplied);
    }

    [Fact]
    public async Task A_refused_broadcast_throws()
    {
        var group = new OutsideGroup(new BroadcastSettings { Id = new("news"), Members = [new("n1")] }, self: new("n2"));

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => group.BroadcastAsync(new byte[1]));

        Assert.Equal(Outcome.Unavailable, failure.Outcome);
    }

    [Theory]
    [InlineData("exists", Outcome.Failed)]
    [InlineData("unavailable", Outcome.Unavailable)]
    [InlineData("unknown", Outcome.Unknown)]
    public async Task A_failed_creation_throws_and_one_that_waits_for_a_node_does_not(string result, Outcome expected)
    {
        var catalog = new NodeTests.FakeCatalog();
        var settings = new Dictionary<string, string>();

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => catalog.CreateAsync(result, settings));

        Assert.Equal(expected, failure.Outcome);
        Assert.Equal(GroupCreation.Waiting, await catalog.CreateAsync("waiting", settings));
    }

    private static OperationFailedException Failure(Func<object> check) => Assert.Throws<OperationFailedException>(check);
}
