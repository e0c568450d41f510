using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>The views of a group, as the directory has decided on them.</summary>
internal sealed class ViewHistory
{
    private readonly Dictionary<Epoch, GroupRecord> _begun = [];
    private readonly SortedDictionary<Epoch, GroupRecord> _active = [];

    /// <summary>The record with which the highest epoch began. Null before the first.</summary>
    public GroupRecord? Latest { get; private set; }

    /// <summary>The latest view that all its members have joined. Null before the first.</summary>
    public GroupRecord? LastActive { get; private set; }

    /// <summary>The record with which an epoch began. Null when the directory has not given it out.</summary>
    public GroupRecord? this[Epoch epoch] => _begun.GetValueOrDefault(epoch);

    public bool IsActive(Epoch epoch) => _active.ContainsKey(epoch);

    /// <summary>The last active view before <paramref name="epoch"/>. Null when there is none.</summary>
    public GroupRecord? ActiveBefore(Epoch epoch) => _active.LastOrDefault(view => view.Key < epoch).Value;

    /// <summary>True for a member of the view of <paramref name="epoch"/> that has not served before.</summary>
    public bool IsNewcomer(NodeId node, Epoch epoch) => this[epoch] is { } record && record.Serving.All(id => id.Node != node);

    public void Add(GroupRecord record)
    {
        if (_begun.TryAdd(record.Epoch, record) && !(Latest?.Epoch > record.Epoch))
            Latest = record;
        if (DirectoryRules.AllHaveJoined(record) && _active.TryAdd(record.Epoch, record) && !(LastActive?.Epoch > record.Epoch))
            LastActive = record;
    }
}
