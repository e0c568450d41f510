namespace Actors.Persistence;

/// <summary>A projection, and the deleted events that a group of a journal keeps for it.</summary>
/// <param name="Bytes">Several projections may hold the same bytes.</param>
/// <param name="HasCopies">True for events that an earlier release has copied. Their size is not known.</param>
internal sealed record EventHolder(string Projection, long Bytes, bool HasCopies);

internal enum RecordKind
{
    Event,
    Snapshot,
}

/// <summary>What a journal knows of a persistence id.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Highest">The highest sequence number of an event.</param>
/// <param name="DeletedTo">The events up to this number are deleted.</param>
/// <param name="Snapshot">The sequence number of the newest snapshot; null without one.</param>
/// <param name="Skipped">How many of its events are marked as skipped.</param>
internal sealed record JournalId(string Id, long Highest, long DeletedTo, long? Snapshot, long Skipped);

/// <summary>Persistence ids, and whether more follow the last of them.</summary>
internal sealed record IdPage(IReadOnlyList<JournalId> Ids, bool HasMore);

/// <summary>Records, and the sequence number at which the next page begins. A page may be short or empty although one follows.</summary>
internal sealed record RecordPage(IReadOnlyList<JournalRecord> Records, long? Next);

/// <summary>An event or snapshot.</summary>
/// <param name="Number">Its sequence number.</param>
/// <param name="Size">The bytes of its payload.</param>
/// <param name="Payload">Null when it has more than <see cref="JournalLimits.MaxListedPayloadBytes"/>.</param>
internal sealed record JournalRecord(long Number, long Size, ReadOnlyMemory<byte>? Payload)
{
    /// <summary>The time that its writer gave it, in UTC. Null for an automatic snapshot, and when the record is damaged.</summary>
    public DateTime? Time { get; init; }

    /// <summary>The identifier of its serializer. Null when the record is damaged: the payload then has all its bytes.</summary>
    public int? Serializer { get; init; }

    /// <summary>The manifest of the serializer.</summary>
    public string Manifest { get; init; } = "";

    /// <summary>The manifest of the event adapter.</summary>
    public string AdapterManifest { get; init; } = "";

    /// <summary>The context of the entity's caller as JSON; usually empty.</summary>
    public string Context { get; init; } = "";

    public IReadOnlyList<string> Tags { get; init; } = [];

    /// <summary>The latest marks of an event, the oldest first. The last one says whether it is skipped.</summary>
    public IReadOnlyList<SkipMark> Marks { get; init; } = [];
}

/// <summary>An operator has marked an event as skipped, or has taken that back.</summary>
internal sealed record SkipMark(bool Skipped, string By, DateTime Time, string Reason);

/// <summary>A payload that is read part by part, so that a large one needs little memory.</summary>
internal sealed record PayloadParts(long Size, IAsyncEnumerable<ReadOnlyMemory<byte>> Parts);

internal static class JournalLimits
{
    public const int MaxIdBytes = 1_024;
    public const int MaxReasonBytes = 500;
    public const int MaxPageRecords = 1_000;

    /// <summary>A page has only the size of a larger payload.</summary>
    public const int MaxListedPayloadBytes = 256 << 10;
}
