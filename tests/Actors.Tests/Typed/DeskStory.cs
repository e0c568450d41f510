using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>The steps of stories about one machine in the groups "desk" and "chain", and in the keyspace "orders".</summary>
public abstract class DeskStory : IDisposable
{
    private protected static readonly string[] Names = ["chain", "desk", "orders"];

    public static TheoryData<string> Targets => [.. Names];

    private protected SimCluster Cluster { get; private set; } = null!;

    private protected IClusterAdmin Admin => Cluster.Running.Last().Admin;

    public void Dispose()
    {
        Dispose(disposing: true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing) => Cluster?.Dispose();

    private protected static SimSettings SettingsOf(Func<IStateMachine> machine)
    {
        var settings = SimSettings.Of(3).WithKeyspace("orders", 1)
            .WithMembers("desk", SimSettings.Names(3), group => group with { StateMachine = machine })
            .WithMembers("chain", SimSettings.Names(3), group => group with { Protocol = Protocol.Chain, StateMachine = machine });
        return settings with { Keyspaces = [settings.Keyspaces[0] with { StateMachine = machine }] };
    }

    private protected void Begin(Func<string, SimSettings> settingsOf)
    {
        Cluster = new SimCluster(1, settingsOf("n1"));
        Cluster.Simulation.World.FailsOnDivergence = true;
        foreach (var node in SimSettings.Names(3))
            Cluster.Add(node.Value, settingsOf(node.Value));
        Cluster.Settle();
        Cluster.Wait(5);
    }

    private protected void Deploy(Func<IStateMachine> machine, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            Cluster[node].Settings = SettingsOf(machine);
            Cluster[node].Start();
            Cluster.Wait(10);
        }
    }

    private protected IReplicatedGroup Target(string name)
    {
        var replication = Cluster.Running.Last().Node.Replication;
        return replication.FindKeyspace(name)?.Of("o1") ?? replication.Group(new GroupId(name));
    }

    private protected TypedGroup<string, string> Client(string name) => new(Target(name));

    private protected string Submit(string name, string command) => Cluster.Await(Client(name).SubmitAsync(command));

    private protected string NotesOf(string name) => Cluster.Await(Client(name).QueryAsync("show"));

    private protected OperationFailedException RefusalOf(Task call) => Assert.Throws<OperationFailedException>(() => Cluster.Await(call));

    private protected void ShouldAgree() =>
        Assert.All(Names, name => Assert.True(Cluster.Await(Admin.VerifyAsync(Cluster.GroupOf(name, "o1"))).Agree));

    /// <param name="logic">Makes the note for a word.</param>
    private protected sealed class Desk(Func<string, string> logic, bool once = true, byte level = 1)
        : MessagingStateMachine<string, string>
    {
        public override byte HighestLevel => level;

        protected override bool RunsOnce => once;

        protected override int OutboxLimit => 1;

        private StateList<string> Notes => List<string>("notes");

        protected override int LevelOf(string command) => command == "new" ? 2 : 1;

        protected override string Apply(string command)
        {
            switch (command.Split(' '))
            {
                case ["show"]: return string.Join(' ', Notes);
                case ["peek"]: return logic(command);
                case ["refuse", _]: throw new CommandRejectedException("sold out");
                case ["later", var word]: Schedule(word, TimeSpan.FromSeconds(1), word); break;
                case ["send", "orders", .. var words]: Send("orders", "o1", string.Join(' ', words)); break;
                case ["send", var group, .. var words]: Send(group, string.Join(' ', words)); break;
                case ["catch", .. var words]: return Record.Exception(() => Apply(string.Join(' ', words))) is null ? "" : "caught";
                default: return Note(command);
            }

            return "";
        }

        protected override void OnReturned(ReturnedMessage message) => Note("returned");

        private string Note(string word)
        {
            Notes.Add("unfinished");
            return Notes[^1] = logic(word);
        }
    }
}
