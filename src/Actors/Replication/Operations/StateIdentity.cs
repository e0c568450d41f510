using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>Names the state of one replica, and decides whether a backup file fits it.</summary>
/// <remarks>
/// A release may rename a state machine, so two replicas may know it by different names. From <see cref="GroupLevel.DeclaredNames"/> on,
/// no name therefore decides what an entry does, or is stored in a session. Below that level, the class's full name does both.
/// </remarks>
internal sealed class StateIdentity(IStateMachine machine, StateSpace space)
{
    private readonly MachineNames _names = MachineNames.Of(machine);

    /// <summary>The name for a backup.</summary>
    public StateName Name =>
        new(IsLegacy ? MachineNames.TypeOf(machine).FullName! : _names.Name, (machine as IShardMachine)?.RangeIn(space));

    /// <summary>The name for a reply that a session stores.</summary>
    public string StoredName => IsLegacy ? Name.ToString() : "";

    public bool IsLegacy => space.LibraryLevel < GroupLevel.DeclaredNames;

    /// <summary>The leader's check of a request before it appends it. Null unless it would restore a file that does not fit.</summary>
    public (Outcome Outcome, string Reason)? RefusalOf(in Request request)
    {
        if (Operation.KindOf(request) is not OperationKind.BeginRestore || request.Payload.Length <= Operation.HeaderBytes)
            return null;
        var saved = StateName.Parse(Operation.Decode(request.Payload).StateMachine);
        if (!_names.Accepts(saved.Machine))
            return (Outcome.Failed, $"{Mismatch(saved)}: {MachineNames.RenameAdvice(saved.Machine)}");
        if (IsLegacy && saved.Machine != Name.Machine)
            return (Outcome.Unavailable, $"{Mismatch(saved)}: it fits when all nodes of the group have been up with {VersionNames.Own}");
        return null;
    }

    /// <summary>The check of each replica when it applies the beginning of a restore from a file.</summary>
    public void RequireFit(StateName saved)
    {
        if (IsLegacy && saved != Name)
            throw new CommandRejectedException(Mismatch(saved));
        if (saved.Range != Name.Range)
            throw new CommandRejectedException($"the backup has {RangeOf(saved)}; the group has {RangeOf(Name)}");

        static string RangeOf(StateName name) => name.Range is null ? "no shard" : $"a shard with {name.Range}";
    }

    /// <summary>Adds this replica's names to stored <see cref="StateFacts"/>. Any other reply stays as it is.</summary>
    public Applied WithNames(OperationKind? kind, in Applied stored) =>
        kind is OperationKind.Describe or OperationKind.Hold && stored.Outcome is Outcome.Ok
            ? stored with { Payload = WithNames(stored.Payload) }
            : stored;

    private ReadOnlyMemory<byte> WithNames(ReadOnlyMemory<byte> stored)
    {
        try
        {
            var writer = new ByteWriter();
            (StateFacts.Decode(stored) with { StateMachine = Name.ToString(), Aliases = [.. _names.All.Distinct()] }).Write(writer);
            return writer.Memory;
        }
        catch (MalformedException)
        {
            return stored;      // a faulty client has used the number of another request
        }
    }

    private string Mismatch(StateName saved) => $"the backup is of the state machine {saved}, the group has {Name}";
}
