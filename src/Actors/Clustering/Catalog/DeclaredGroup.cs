using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>A group of this node's program. If its name was deleted, it runs as the next generation of that name.</summary>
/// <remarks>A new node learns that only after the application has got its client. So the client reads <see cref="Id"/> each time.</remarks>
internal sealed class DeclaredGroup(GroupSettings declared)
{
    private volatile GroupSettings _present = declared;

    public GroupId Id => _present.Id;

    /// <summary>Moves to the generation after the deleted one, and returns the present settings.</summary>
    public GroupSettings Follow(RootCopy? copy)
    {
        if (copy?.Created.GetValueOrDefault(Definition.KeyOf(Id.Name.Value, isKeyspace: false)) is { Successor: { } next } deleted)
            _present = _present with { Id = next, FirstRevision = deleted.FirstRevision };
        return _present;
    }
}
