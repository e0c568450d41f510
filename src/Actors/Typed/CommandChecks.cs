using Actors.Replication;
using Actors.Replication.Backlog;

namespace Actors.Typed;

/// <summary>Keeps the running command from losing data: a change that it does not store, or a member of a later release.</summary>
internal sealed class CommandChecks(MachineCall call)
{
    private string? _partialRead;
    private bool _hasStoredObject;

    /// <summary>Null until the command has a mutable value.</summary>
    public ChangeTracker? Changes { get; private set; }

    public void Reset()
    {
        Changes = null;
        _partialRead = null;
        _hasStoredObject = false;
    }

    /// <summary>Null when the value needs no tracking.</summary>
    public ChangeTracker? TrackerFor<T>(T value)
    {
        if (!Mutability<T>.CanChange || value is null || call.IsQuery || call.State.LibraryLevel < GroupLevel.KeptChanges)
            return null;
        return Changes ??= new ChangeTracker(call.Codec);
    }

    /// <exception cref="NotNowException">The command has a member that this release would ignore.</exception>
    public void RequireWholeCommand<T>(ReadOnlySpan<byte> bytes)
    {
        if (WhyPartial<T>(bytes) is { } why)
            throw AwaitUpgrade(why);
    }

    /// <exception cref="NotNowException">Only a later release can read the value.</exception>
    public T DecodeValue<T>(string collection, ReadOnlySpan<byte> bytes)
    {
        if (WhyPartial<T>(bytes) is not { } why)
            return call.Checks.DecodeValue<T>(call, collection, bytes);
        _partialRead = why;
        try
        {
            return call.Codec.Decode<T>(bytes);
        }
        catch (Exception e) when (Applied.IsDeterministic(e))
        {
            throw AwaitUpgrade(why);
        }
    }

    /// <summary>A command that stores only texts and numbers cannot store a value that it has read in part.</summary>
    public void NoteStoredObject() => _hasStoredObject = true;

    /// <summary>Called when the application has returned, and before its scope ends.</summary>
    public void Complete()
    {
        if (_partialRead is { } why && _hasStoredObject)
            throw AwaitUpgrade(why);
        if (Changes is not { } changes)
            return;
        using var access = call.Guarded.Enter();
        Changes = null;
        changes.RequireAllStored();
    }

    // Each node learns of contracts at its own time. So only a leader may ask, which records its answer for all replicas.
    private string? WhyPartial<T>(ReadOnlySpan<byte> bytes) =>
        call.IsRecorded ? call.State.Calls?.Contracts?.LaterMembers?.WhyPartial(typeof(T), bytes) : null;

    private Exception AwaitUpgrade(string why)
    {
        call.State.Calls?.Contracts?.LaterMembers?.NoteWait(why);
        return call.Abort(new NotNowException(why) { AwaitsUpgrade = true });
    }
}
