using Actors.Membership;
using Actors.Replication.StateTransfer;

namespace Actors.Replication;

/// <summary>A state machine that can tell a person what a stored key belongs to.</summary>
internal interface INamesRows
{
    /// <summary>Such as "collection 'orders' of shard key 'ann'". Any thread may call it, and a refusal may store the text.</summary>
    string OwnerOf(ReadOnlySpan<byte> key);
}

/// <summary>The largest row that a backup, a restore, a split and a state transfer can carry.</summary>
internal static class RowLimits
{
    /// <summary>Values travel in pieces, but a key must fit one message. Its shard key and collection count too.</summary>
    public const int MaxKeyBytes = 100 << 10;

    /// <summary>A session with a full window of the longest replies is shorter.</summary>
    public const int MaxValueBytes = 32 << 20;

    /// <summary>The limit for the library's own requests that carry a row or its key. It is above that for commands.</summary>
    public const int MaxRequestBytes = MaxKeyBytes + (8 << 10);

    // The first bytes of the requests with which one shard copies rows from another.
    public const byte AddRows = 142;
    public const byte ReadRows = 150;
    public const byte ReadChangedRows = 151;

    /// <summary>True for a request of a split or backup that may be longer than a command.</summary>
    public static bool AllowsRequest(GroupId group, ReadOnlySpan<byte> request)
    {
        var isOfSplit = request is [AddRows or ReadRows or ReadChangedRows, ..] && ShardNames.NumberOf(group) > 0;
        return request.Length <= MaxRequestBytes && (isOfSplit || group == Operations.FrozenStates.Group);
    }

    /// <summary>Null when the row can travel.</summary>
    /// <param name="key">The key as the group's state machine sees it.</param>
    public static string? WhyTooLarge(ReadOnlySpan<byte> key, int valueBytes, INamesRows? names)
    {
        if (key.Length <= MaxKeyBytes && valueBytes <= MaxValueBytes)
            return null;
        var owner = names is null ? "" : $" in {names.OwnerOf(key)}";
        return key.Length > MaxKeyBytes
            ? $"a stored key or set item{owner} is over the limit of {MaxKeyBytes >> 10} KiB"
            : $"a stored value{owner} is over the limit of {MaxValueBytes >> 20} MiB";
    }

    /// <summary>Names the first piece of a state that cannot travel; usually null.</summary>
    public static string? WhyTooLarge(IEnumerable<StatePiece> pieces, INamesRows? names) => pieces
        .Select(piece => piece.Key.Span is [StateSpace.MachineSpace, .. var key] ? WhyTooLarge(key, piece.Total, names) : null)
        .FirstOrDefault(why => why is not null);
}
