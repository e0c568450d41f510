using Actors.Persistence.Failover;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;

namespace Actors.Application.Tests;

/// <summary>The message that ends a join is not public, so these tests use the real Akka.Cluster.</summary>
public sealed class HeldJoinsTests
{
    private const string Settings = """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.actor.mailbox.unbounded-queue-based.mailbox-type = "Actors.Persistence.Failover.GatedMailbox, Actors.Application"
        akka.loglevel = WARNING
        """;

    [Fact, Gate]
    public async Task A_founding_by_seed_nodes_waits_for_the_guard_and_can_become_a_join()
    {
        var joins = new HeldJoins();
        joins.Claim();
        using ActorSystem first = Start(ActorSystemSetup.Empty), second = Start(ActorSystemSetup.Create(joins));
        var (survivor, newcomer) = (Cluster.Get(first), Cluster.Get(second));
        await survivor.JoinAsync(survivor.SelfAddress);

        newcomer.JoinSeedNodes([newcomer.SelfAddress]);
        await Eventually.TrueAsync("the founding is held", () => joins.Wanted(newcomer) == newcomer.SelfAddress);
        newcomer.JoinSeedNodes([survivor.SelfAddress]);
        await Eventually.TrueAsync("the join is held", () => joins.Wanted(newcomer) == survivor.SelfAddress);
        Assert.Empty(newcomer.State.Members);
        joins.Allow(newcomer, survivor.SelfAddress);

        await Eventually.TrueAsync("both are members", () => newcomer.State.Members.Count == 2);
    }

    [Fact, Gate]
    public async Task An_application_that_waits_for_its_cluster_before_the_journal_starts_is_let_through()
    {
        using var system = Start(ActorSystemSetup.Create(new HeldJoins()));
        var cluster = Cluster.Get(system);

        cluster.Join(cluster.SelfAddress);

        await Eventually.TrueAsync("the member is up", () => cluster.SelfMember.Status is MemberStatus.Up);
    }

    private static ActorSystem Start(ActorSystemSetup setup) =>
        ActorSystem.Create("joins", setup.And(BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(Settings))));
}
