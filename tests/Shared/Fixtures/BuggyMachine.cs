using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Each command names its bug. Any other command is counted, after it was shown to <paramref name="onApply"/>.</summary>
internal sealed class BuggyMachine(Action<string>? onApply = null) : MessagingStateMachine<string, long>
{
    public const string Keyspace = "orders";
    public const string Bug = "no tax rate";

    public static readonly GroupId Group = new("desk");

    /// <summary>A cluster with this machine in a group and in a keyspace.</summary>
    public static SimCluster Begin(Protocol protocol = Protocol.PrimaryBackup, Action<string>? onApply = null)
    {
        var settings = SimSettings.Of(3).WithKeyspace(Keyspace, 1)
            .WithMembers(Group.Value, SimSettings.Names(3), group => group with { Protocol = protocol, StateMachine = Create });
        var cluster = new SimCluster(1, settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = Create }] }).Begin();
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(5));
        return cluster;

        IStateMachine Create() => new BuggyMachine(onApply);
    }

    public static IReplicatedGroup TargetIn(SimCluster cluster, bool isShard = false) =>
        isShard ? cluster["n1"].Node.Replication.Keyspace(Keyspace).Of("o1") : cluster["n1"].Node.Replication.Group(Group);

    public static TypedGroup<string, long> ClientIn(SimCluster cluster, bool isShard = false) => new(TargetIn(cluster, isShard));

    protected override long Apply(string command)
    {
        switch (command)
        {
            case "throw": throw new ArithmeticException(Bug);
            case "other": throw new FormatException(Bug);
            case "refuse": throw new CommandRejectedException("sold out");
            case "send": Send(Keyspace, "o2", "throw"); break;
            case "schedule": Schedule("due", TimeSpan.FromSeconds(1), "throw"); break;
            default: onApply?.Invoke(command); break;
        }

        return Counter("applied").Add(1);
    }

    protected override void OnReturned(ReturnedMessage message) => throw new ArithmeticException(Bug);
}
