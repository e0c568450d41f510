namespace Actors.Replication;

/// <summary>A state machine whose members may answer from copies of its items, without a message. The README has the rules.</summary>
internal interface IServesCopies
{
    /// <summary>False until a command has allowed copies. No change of the view waits for a lease before that.</summary>
    bool AllowsCopies(IStateReader state);

    bool BeginsCopies(ReadOnlySpan<byte> command);

    /// <summary>Marks each item that the command may change. False when it may change any.</summary>
    bool TryMarkChanges(ReadOnlyMemory<byte> command, MemberLease lease);
}
