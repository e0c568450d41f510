namespace Actors;

/// <summary>An event of an entity, as a projection gets it.</summary>
/// <param name="EntityId">The id of the entity, without its name.</param>
/// <param name="Event">The event after its upgrades, or <see cref="EntityErased"/>.</param>
public sealed record ProjectedEvent(string EntityId, object Event)
{
    /// <summary>Its sequence number. It grows for each entity, also across an erasure.</summary>
    public long Number { get; init; }

    /// <summary>When it was recorded, by the clock of the entity's node.</summary>
    public DateTimeOffset Time { get; init; }

    /// <summary>That of its request. An erasure has none, because its mark is never removed.</summary>
    public CallerContext Context { get; init; } = CallerContext.Empty;
}

/// <summary>The entity has called <c>Erase</c>: forget it. The projection may never have seen its events, as after a rebuild.</summary>
public sealed record EntityErased;
