using System.Text.Json;

namespace Actors.Persistence;

/// <param name="ContinueWith">Null after the last page.</param>
internal sealed record EntityList(IReadOnlyList<EntityEntry> Entities, string? ContinueWith);

/// <param name="Erased">True when the last event is the mark of an erasure.</param>
internal sealed record EntityEntry(string Id, long LastEvent, bool Erased);

/// <summary>All that an operator sees of one entity. A value that is no JSON comes as a text, and bytes with <c>base64:</c>.</summary>
/// <param name="Group">Its group of the journal.</param>
/// <param name="Node">The member that has its shard; null while none has.</param>
internal sealed record EntityDocument(string Type, string Id, string PersistenceId, string Group, string? Node)
{
    /// <summary>Null with a <see cref="Failure"/>.</summary>
    public JsonElement? State { get; init; }

    /// <summary>Why the entity cannot start on the node that answers; usually null.</summary>
    public string? Failure { get; init; }

    /// <summary>The transaction for which all other requests wait; usually null.</summary>
    public string? Holder { get; init; }

    /// <summary>The last ones, the oldest first.</summary>
    public IReadOnlyList<EntityEventEntry> Events { get; init; } = [];

    public IReadOnlyList<EntityWaitingEntry> Waiting { get; init; } = [];

    /// <summary>Says what <see cref="Waiting"/> lacks; usually null.</summary>
    public string? Remark { get; init; }

    /// <summary>Null unless the entity was ever erased.</summary>
    public EntityErasureEntry? Erasure { get; init; }
}

/// <summary>How far the last erasure of an entity has come, with one line for each place.</summary>
internal sealed record EntityErasureEntry(List<string> Done, List<string> Waiting);

/// <param name="Name">The declared name of its type.</param>
internal sealed record EntityEventEntry(long Number, DateTime? Time, string Name, JsonElement? Payload, JsonElement? Context, bool Skipped);

/// <summary>A timer, a message or an effect.</summary>
/// <param name="List">Its list of the backlog, such as <c>parked</c>.</param>
/// <param name="Id">Its id there. Empty for an effect behind the first one.</param>
/// <param name="Time">When it was sent, or is due.</param>
/// <param name="Subject">Such as <c>message from orders '7'</c>.</param>
internal sealed record EntityWaitingEntry(string List, string Id, DateTimeOffset? Time, string Subject, string Name, JsonElement? Payload)
{
    public JsonElement? Context { get; init; }

    /// <summary>Why it is parked, has failed or has come back; usually empty.</summary>
    public string Trouble { get; init; } = "";
}
