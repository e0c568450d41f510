using System.Text.RegularExpressions;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Typed;
using Akka.Event;

namespace Actors.Tests.TypedTests;

public sealed class ExceptionLogTests
{
    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, false)]
    [InlineData(Protocol.PrimaryBackup, true)]
    [InlineData(Protocol.Chain, false)]
    public void Each_kind_of_call_logs_its_exception_once_with_message_and_stack(Protocol protocol, bool isShard)
    {
        using var cluster = BuggyMachine.Begin(protocol);
        var errors = ErrorsOf(cluster);
        var client = BuggyMachine.ClientIn(cluster, isShard);

        Fails(cluster, client.SubmitAsync("refuse"));
        Fails(cluster, client.SubmitAsync("throw"));
        Fails(cluster, client.QueryAsync("throw"));
        cluster.Await(client.SubmitAsync("send"));
        cluster.Await(client.SubmitAsync("schedule"));
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(10));

        const string Line = @"BuggyMachine threw ArithmeticException in (.+) (at|after) index [1-9]";
        var calls = errors.Select(error => Regex.Match($"{error.Message}", Line).Groups[1].Value);
        Assert.Equal(["a message", "a query", "a returned message", "a timer", "the command"], calls.Order());
        Assert.All(errors, error => Assert.Equal(BuggyMachine.Bug, error.Cause.Message));
        Assert.All(errors, error => Assert.Contains(nameof(BuggyMachine), error.Cause.StackTrace, StringComparison.Ordinal));
    }

    [Fact]
    public void The_event_of_a_projection_logs_its_exception()
    {
        using var cluster = BuggyMachine.Begin();
        var errors = ErrorsOf(cluster);
        var group = BuggyMachine.TargetIn(cluster);
        var fence = new SliceFence("totals", 0, 1);
        var commit = ProjectedState.Begin(ProjectStep.Commit, fence);
        commit.Block("offset"u8);
        commit.Block(JsonCodec.Default.Encode("throw"));

        cluster.Await(group.TrySubmitAsync(ProjectedState.Begin(ProjectStep.Open, fence).Memory));
        cluster.Await(group.TrySubmitAsync(commit.Memory));

        Assert.Equal(BuggyMachine.Bug, Assert.Single(errors).Cause.Message);
    }

    [Fact]
    public void An_unreadable_command_logs_the_exception_of_the_codec()
    {
        using var cluster = BuggyMachine.Begin();
        var errors = ErrorsOf(cluster);

        Fails(cluster, new TypedGroup<int, long>(BuggyMachine.TargetIn(cluster)).SubmitAsync(7));

        Assert.IsType<System.Text.Json.JsonException>(Assert.Single(errors).Cause);
    }

    [Fact, Gate]
    public void A_frequent_exception_is_limited_and_counted_and_does_not_hide_another()
    {
        using var cluster = BuggyMachine.Begin();
        var errors = ErrorsOf(cluster);
        var client = BuggyMachine.ClientIn(cluster);

        for (var i = 0; i < ExceptionLog.MaxPerMinute + 7; i++)
            Fails(cluster, client.SubmitAsync("throw"));
        Fails(cluster, client.SubmitAsync("other"));
        cluster.Simulation.RunFor(TimeSpan.FromMinutes(1));
        Fails(cluster, client.SubmitAsync("throw"));
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(ExceptionLog.MaxPerMinute + 2, errors.Count);
        Assert.IsType<FormatException>(errors[^2].Cause);
        Assert.EndsWith("(7 more of this type were not logged)", $"{errors[^1].Message}", StringComparison.Ordinal);
    }

    private static void Fails(SimCluster cluster, Task call) =>
        Assert.Equal(Outcome.Failed, Assert.Throws<OperationFailedException>(() => cluster.Await(call)).Outcome);

    private static List<Error> ErrorsOf(SimCluster cluster) => new LogListener<Error>(cluster).Events;
}
