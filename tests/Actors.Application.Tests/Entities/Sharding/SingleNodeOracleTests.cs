using System.Text.RegularExpressions;
using Actors.Replication.Operations;
using Akka.Actor;

namespace Actors.Application.Tests;

/// <summary>A single node is the oracle of a cluster: each kind of request has the same result there, or the single node warns.</summary>
[Gate]
public sealed class SingleNodeOracleTests(ProbeHosts hosts) : IClassFixture<ProbeHosts>
{
    private const string Failed = "EntityFailedException: Probe 'ID' could not answer";
    private const string Threw = $"{Failed} Try: its handler threw SeatTakenException: the seat is taken";
    private const string SeatTaken = "FailureReplyException (SeatTakenException): the seat is taken";
    private const string NoName = "Actors.Application.Tests.Unnamed has no declared name";

    [Theory]
    [InlineData("null", "null")]
    [InlineData("text", "String: tea")]
    [InlineData("number", "Int64: 7")]
    [InlineData("decimal", "Decimal: 1.10")]
    [InlineData("done", "Done: ")]
    [InlineData("record", "Written: Written { Text = tea }")]
    [InlineData("success", "Success: Success: tea")]
    [InlineData("persist", "Written: Written { Text = tea }")]
    [InlineData("pipe to itself", "String: piped")]
    [InlineData("watch the sender", "String: watched")]
    [InlineData("reply and throw", "String: first")]
    [InlineData("reply and stop", "String: last")]
    [InlineData("reply after the stop", "String: late")]
    [InlineData("unnamed", $"SerializationException: {NoName}")]
    [InlineData("unnamed success", $"SerializationException: {NoName}")]
    [InlineData("list", "SerializationException: System.Collections.Generic.List`1[System.String] has no declared name")]
    [InlineData("exception of .NET", "InvalidOperationException: sold out")]
    [InlineData("exception with a field", "ArgumentException: too many (Parameter 'kind')")]
    [InlineData("exception of the application", SeatTaken)]
    [InlineData("exception with such an inner one", "IOException: outer")]
    [InlineData("exception without the constructor", "FailureReplyException (HttpRequestException): no route")]
    [InlineData("several exceptions", "FailureReplyException (AggregateException): two (a) (b)")]
    [InlineData("large exception", "FailureReplyException (InvalidOperationException): xxx")]
    [InlineData("exception with an unnamed state", "SerializationException: its own")]
    [InlineData("failure without a cause", "TaskCanceledException: ")]
    [InlineData("refusal of a group", "OperationFailedException (Overloaded): busy")]
    [InlineData("full memory", "RequestMemoryFullException: full")]
    [InlineData("throw", Threw)]
    [InlineData("throw after an await", Threw)]
    [InlineData("throw after a write", Threw)]
    [InlineData("throw and answer it", "String: from PreRestart")]
    [InlineData("fail a write and answer it", "String: from OnPersistFailure")]
    [InlineData("persist an unnamed event", $"{Failed} Try: its write has failed with SerializationException: {NoName}")]
    [InlineData("fail the recovery", $"{Failed} Try: its start threw FormatException: an old event")]
    [InlineData("forward: record", "Written: Written { Text = tea }")]
    [InlineData("forward: null", "null")]
    [InlineData("forward: exception of the application", SeatTaken)]
    [InlineData("forward: throw", Threw)]
    [InlineData("ask: record", "Written: Written { Text = tea }")]
    [InlineData("ask: exception of the application", SeatTaken)]
    [InlineData("ask: throw", Threw)]
    [InlineData("tell: record", "Written: Written { Text = tea }")]
    [InlineData("tell: exception of .NET", "String: InvalidOperationException")]
    public Task A_reply_or_failure_is_the_same_everywhere(string kind, string expected) =>
        AssertEverywhereAsync(other => new Try(kind, other), expected);

    [Fact]
    public Task A_missing_handler_is_the_same_everywhere() =>
        AssertEverywhereAsync(_ => new UnknownRequest(), $"{Failed} UnknownRequest: it has no handler for this type");

    [Fact]
    public async Task A_failing_constructor_is_transient_and_not_applied_everywhere()
    {
        (DiaryApp From, string Id)[] asks =
        [
            (hosts.TestNode, hosts.NewId(Probe.FailsToStart)),
            (hosts.Development, hosts.NewId(Probe.FailsToStart)),
            (hosts.Node, await hosts.IdOnAsync(hosts.Node, Probe.FailsToStart)),
            (hosts.Node, await hosts.IdOnAsync(hosts.Client, Probe.FailsToStart)),
        ];

        foreach (var (from, id) in asks)
        {
            var failure = await Assert.ThrowsAsync<EntityFailedException>(() => from.Get<Entities<Probe>>()[id].Ask(new Try("text")));
            Assert.Equal($"Probe '{id}' could not answer Try: its start threw FormatException: no such probe", failure.Message);
            Assert.Equal((true, true), (failure.IsTransient, failure.NotApplied));
        }
    }

    [Fact]
    public async Task A_request_that_was_forwarded_to_a_failing_constructor_may_have_counted()
    {
        foreach (var member in (DiaryApp[])[hosts.Node, hosts.Client])
        {
            var first = hosts.Node.Get<Entities<Probe>>()[await hosts.IdOnAsync(hosts.Node)];
            var request = new Try("forward: text", await hosts.IdOnAsync(member, Probe.FailsToStart));

            var failure = await Assert.ThrowsAsync<EntityFailedException>(() => first.Ask(request));

            Assert.Equal((true, false), (failure.IsTransient, failure.NotApplied));
        }
    }

    [Theory]
    [InlineData("null", "Int64: 0")]
    [InlineData("text", "ArgumentException: Probe 'ID' has answered TryNumber with System.String: reply with System.Int64")]
    [InlineData("unnamed", $"SerializationException: {NoName}")]
    public Task A_reply_of_another_type_is_the_same_everywhere(string kind, string expected) =>
        AssertEverywhereAsync(_ => new TryNumber(kind), expected);

    [Theory]
    [InlineData("lossy", "SerializationException: 'forgetful' cannot be written")]
    [InlineData("large", "SerializationException: String has 200000 bytes")]
    public async Task A_single_node_refuses_a_reply_that_the_network_would_drop(string kind, string expected)
    {
        foreach (var app in (DiaryApp[])[hosts.TestNode, hosts.Development])
            Assert.StartsWith(expected, await ResultOfAsync(app.Get<Entities<Probe>>()[hosts.NewId()].Ask(new Try(kind))));
    }

    [Theory]
    [InlineData("tell: unnamed", $"is dropped, as it would be between nodes: {NoName}")]
    [InlineData("tell: exception of the application", "without its Actors.Application.Tests.SeatTakenException")]
    public async Task A_single_node_warns_of_a_reply_to_an_entity_that_would_not_arrive(string kind, string warning)
    {
        foreach (var app in (DiaryApp[])[hosts.TestNode, hosts.Development])
        {
            app.Get<Entities<Probe>>()[hosts.NewId()].Tell(new Try(kind, hosts.NewId()));
            await app.LogsAsync(warning);
        }
    }

    private static async Task<string> ResultOfAsync<T>(Task<T> call)
    {
        try
        {
            return await call is { } reply ? $"{reply.GetType().Name}: {reply}" : "null";
        }
        catch (Exception e) when (e is not AskTimeoutException)
        {
            var detail = e switch
            {
                FailureReplyException reply => $" ({reply.TypeName})",
                OperationFailedException refusal => $" ({refusal.Outcome})",
                _ => "",
            };
            return Regex.Replace($"{e.GetType().Name}{detail}: {e.Message}", "Probe '[^']+'", "Probe 'ID'");
        }
    }

    private async Task AssertEverywhereAsync<T>(Func<string, IRequest<T>> requestWith, string expected)
    {
        List<string> results = [];
        foreach (var repeats in (bool[])[false, true])
        {
            var (onNode, onClient) = (await hosts.IdOnAsync(hosts.Node), await hosts.IdOnAsync(hosts.Client));
            await AskAsync(hosts.TestNode, hosts.NewId(), hosts.NewId());
            await AskAsync(hosts.Development, hosts.NewId(), hosts.NewId());
            await AskAsync(hosts.Node, onNode, await hosts.IdOnAsync(hosts.Client));
            await AskAsync(hosts.Node, onClient, await hosts.IdOnAsync(hosts.Node));

            async Task AskAsync(DiaryApp from, string id, string other)
            {
                var probe = from.Get<Entities<Probe>>()[id];
                results.Add(await ResultOfAsync(repeats ? probe.AskRepeating(requestWith(other)) : probe.Ask(requestWith(other))));
            }
        }

        Assert.StartsWith(expected, Assert.Single(results.Distinct()));
    }
}
