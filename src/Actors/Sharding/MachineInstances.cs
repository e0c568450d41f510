using Actors.Replication;
using Actors.Typed;

namespace Actors.Sharding;

/// <summary>Chooses the instance of the application's class for each call of a shard, so that no call sees another one's fields.</summary>
/// <remarks>
/// One instance serves all shard keys while its fields stay as its constructor left them. After their first change, each call gets a new
/// instance. An instance for each shard key would not do: its cache would miss undone commands, deletions, moves and restores.
/// </remarks>
internal sealed class MachineInstances
{
    private readonly Func<IStateMachine> _create;
    private readonly FieldWatch? _fields;
    private bool _changesFields;

    public MachineInstances(Func<IStateMachine> create)
    {
        _create = create;
        First = create();
        _fields = FieldWatch.HasFields(First) ? new FieldWatch(First, twin: create()) : null;
    }

    /// <summary>The instance for all that concerns no shard key.</summary>
    public IStateMachine First { get; }

    // With a record, only the leader calls the application. The replicas then agree at any level.
    public IStateMachine For(ApplyContext context) => context.Record switch
    {
        null => For(context.State),
        { Recorder: null } => First,
        _ => Unchanged(context.State),
    };

    public IStateMachine For(IStateReader state) => state.LibraryLevel >= GroupLevel.IsolatedFields ? Unchanged(state) : First;

    private IStateMachine Unchanged(IStateReader state)
    {
        if (!_changesFields && _fields?.FindChanged() is { } field)
        {
            _changesFields = true;
            var problem = $"the field '{field}' could carry data to another shard key, because it changes or is too large to check. "
                + "So each call gets a new instance: remove a cache, and make constant data static";
            state.Calls?.Warn(new DataWarning(null, First.GetType(), problem));
        }

        return _changesFields ? Create() : First;
    }

    private IStateMachine Create()
    {
        IStateMachine machine;
        try
        {
            machine = _create();
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            // The other replicas may succeed, so this must not become the result of the command.
            throw new InvariantViolation($"the constructor of the state machine {First.GetType().Name} has failed: {e}");
        }

        if (machine is ITypedMachine typed && First is ITypedMachine first)
            typed.Call.ShareWith(first.Call);
        return machine;
    }
}
