using System.Collections.Immutable;
using Actors.Membership;

namespace Actors.Replication;

/// <summary>Remembers across restarts that a store is damaged, and which replicas have left service for that. Thread-safe.</summary>
/// <remarks>Its text has the reason in the first line, and a group in each further one. It is kept beside the damaged files.</remarks>
internal sealed class DamageRecord
{
    private readonly Lock _saving = new();
    private readonly Action<string> _save;
    private volatile ImmutableSortedSet<string> _groups;
    private volatile string? _reason;

    /// <param name="saved">The last text that was saved; null for none.</param>
    /// <param name="save">Makes a text durable.</param>
    public DamageRecord(string? saved, Action<string> save)
    {
        var lines = saved?.Split('\n') ?? [];
        _save = save;
        _reason = lines.FirstOrDefault();
        _groups = lines.Skip(1).ToImmutableSortedSet(StringComparer.Ordinal);
    }

    /// <summary>The first damage that was found; usually null.</summary>
    public string? Reason => _reason;

    public bool HasStoppedReplicas => !_groups.IsEmpty;

    /// <summary>Null while the replica may serve.</summary>
    public string? WhyOutOfService(GroupId group) => _groups.Contains(group.Value) ? _reason : null;

    /// <param name="reason">One line.</param>
    /// <param name="stopped">The groups that this node must not serve again.</param>
    public void Add(string reason, params IEnumerable<GroupId> stopped)
    {
        using var saving = _saving.EnterScope();
        _reason ??= reason;
        _groups = _groups.Union(stopped.Select(group => group.Value));
        try
        {
            _save(string.Join('\n', _groups.Prepend(_reason)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // This run still knows of the damage, and the scrubber of the next one finds it again.
        }
    }
}
