namespace Actors.Replication;

/// <summary>The changes that a command has published. Watchers get them only if the command succeeds.</summary>
internal sealed class PendingEvents(EventRing ring)
{
    private readonly List<GroupEvent> _events = [];

    public void Add(GroupEvent change) => _events.Add(change);

    public void Clear() => _events.Clear();

    public void Announce()
    {
        foreach (var change in _events)
            ring.Add(change);
    }
}
