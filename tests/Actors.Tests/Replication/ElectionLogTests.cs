using Akka.Actor;
using Akka.Event;

namespace Actors.Tests.ReplicationTests;

public sealed class ElectionLogTests : IDisposable
{
    private static readonly TimeSpan ManyTimeouts = TimeSpan.FromSeconds(30);

    private readonly Story _story = new(3, logLevel: "INFO");
    private readonly List<string> _lines = [];

    public ElectionLogTests()
    {
        var system = (ExtendedActorSystem)_story.Simulation.System;
        system.EventStream.Subscribe(new VoteLines(system.Provider, _lines), typeof(Info));
        _story.Begin();
    }

    public void Dispose() => _story.Dispose();

    [Fact]
    public void A_healthy_start_logs_no_vote() => Assert.Empty(_lines);

    [Fact]
    public void A_failover_logs_the_request_of_the_new_primary()
    {
        var survivor = _story.Backup;
        _story.Node(_story.Primary).Crash();

        _story.Ended(_story.Put(survivor, "k", "1"));

        Assert.Single(_lines, line => line.Contains($"{_story.Primary} asks for a vote for epoch {_story.Epoch} with its log at "));
    }

    [Fact]
    public void A_refusal_that_repeats_is_logged_once_with_its_reason()
    {
        var primary = _story.Primary;
        var candidate = _story.Backups[0];
        var voter = _story.Backups[1];
        _story.Simulation.Network.CutOneWay(primary, candidate);
        _story.Simulation.Network.CutOneWay(voter, candidate);

        _story.Simulation.RunFor(ManyTimeouts);

        Assert.Single(_lines, line => line.Contains($"{candidate} asks for a pre-vote"));
        Assert.Single(_lines, line => line.Contains($"{voter} refuses {candidate} a pre-vote") && line.Contains("no member any more"));
        Assert.Equal(_lines.Distinct(), _lines);
    }

    private sealed class VoteLines(IActorRefProvider provider, List<string> lines) : MinimalActorRef
    {
        public override ActorPath Path { get; } = provider.TempPath();

        public override IActorRefProvider Provider => provider;

        protected override void TellInternal(object message, IActorRef sender)
        {
            if ($"{((Info)message).Message}" is var line && line.Contains("vote"))
                lines.Add(line);
        }
    }
}
