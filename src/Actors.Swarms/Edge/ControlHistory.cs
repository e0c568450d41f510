using System.Buffers;
using Actors.Edge.Control;
using Actors.Replication;

namespace Actors.Edge.Simulation;

/// <summary>Sees each change when the first replica of the control group applies it.</summary>
/// <param name="ahead">Is added to log time, so that a day may end within a run.</param>
internal sealed class ControlHistory(TestKit.Simulation simulation, TimeSpan ahead)
{
    private readonly List<(Change Change, TimeSpan At)> _changes = [];

    public IReadOnlyList<(Change Change, TimeSpan At)> Changes => _changes;

    public long Last => _changes.Count == 0 ? 0 : _changes[^1].Change.Revision;

    /// <summary>The latest change for which a confirmation has missed no edge.</summary>
    public long ConfirmedByAll { get; set; }

    /// <summary>The day of the latest command.</summary>
    public DateOnly Day { get; private set; }

    public IStateMachine Watched() => new Machine(this);

    /// <summary>The revisions of the distributions and keys that an edge must have at a revision.</summary>
    public IEnumerable<long> SettingsAt(long revision) => _changes.Select(each => each.Change).Where(change => change.Revision <= revision && change.Invalidation is null)
        .GroupBy(change => change.Subject()).Select(subject => subject.Last().Revision).Order();

    private DateTimeOffset TimeOf(ApplyContext context)
    {
        var time = context.Timestamp + ahead;
        Day = new[] { Day, DateOnly.FromDateTime(time.UtcDateTime) }.Max();
        return time;
    }

    private void Add(Change change, bool isNew)
    {
        if (change.Revision <= Last)
            return;
        var (world, record) = (simulation.World, change.Distribution);
        world.Require(!isNew || _changes.TrueForAll(earlier => earlier.Change.Distribution?.Id != record!.Id), "A Host Name Is Given Once", $"{record?.Id} was given before");
        world.Require(record?.Current?.Json.Contains("certificate", StringComparison.Ordinal) != true, "Bad Settings Stop", $"all edges got {record?.Current?.Json}, which none can load");
        _changes.Add((change, simulation.Now));
    }

    private sealed class Machine(ControlHistory history) : IStateMachine, IHasBaseLevel, INeedsNoGuard
    {
        private readonly ControlMachine _machine = new();

        public byte HighestLevel => _machine.HighestLevel;

        public byte BaseLevel => _machine.BaseLevel;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            _machine.Apply(command, new Context(context, history, Json.Read<ControlRequest>(command).Operation is ControlOperation.Create), reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => _machine.Query(query, state, reply);
    }

    private sealed class Context(ApplyContext inner, ControlHistory history, bool isNew) : ApplyContext
    {
        public override IStateSpace State => inner.State;
        public override long Index => inner.Index;
        public override DateTimeOffset Timestamp { get; } = history.TimeOf(inner);

        public override void Publish(byte[] key, byte[] payload)
        {
            inner.Publish(key, payload);
            history.Add(Json.Read<News>(payload).Changes.Single(), isNew);
        }
    }
}
