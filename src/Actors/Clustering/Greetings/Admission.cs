namespace Actors.Clustering;

/// <summary>Finds out whether this process may be its node. It may be a second process, an old image, or decommissioned.</summary>
internal sealed class Admission(LocalRoot local, RootStore store)
{
    private const int StartsKept = 1_000;

    /// <summary>How long another process with this node's name gets to answer.</summary>
    private static readonly TimeSpan RivalPatience = TimeSpan.FromSeconds(2);

    private long[] _starts = store.Get(RootStore.Starts, (ref r) => r.List((ref each) => each.Int64())) ?? [];
    private (NodeCard Card, TimeSpan Since)? _rival;

    private NodeCard Self => local.Card;

    /// <summary>Stores this start, beside the earlier ones that the root may have on record.</summary>
    public void NoteStart()
    {
        var recorded = local.Copy.Node(Self.Name)?.Card is { } card && card.Incarnation == Self.Incarnation ? card.Start : 0;
        _starts = [.. _starts.Where(start => start >= recorded).Take(StartsKept), Self.Start];
        store.Put(RootStore.Starts, w => w.List(_starts, w.Int64));
    }

    /// <summary>Notes the card that the cluster has for this node's name.</summary>
    public void Compare(NodeCard? known, TimeSpan now)
    {
        if (known is null || known.Incarnation == Self.Incarnation || known.Address == Self.Address || known.Address.Length == 0)
            _rival = null;
        else if (_rival?.Card.IsSameRun(known) is not true)
            _rival = (known, now);
    }

    /// <summary>The address of a process that must be silent before this one takes its name; usually null.</summary>
    public string? RivalAt(TimeSpan now) => _rival is var (card, since) && now - since < RivalPatience ? card.Address : null;

    /// <summary>The refusal when this answer is from a living process that has the name.</summary>
    public string? WhySecond(Greeting answer) =>
        answer.Id != 0 && _rival?.Card.Incarnation == answer.From.Incarnation
            && (local.Identity is null || answer.Cursor <= local.Copy.Cursor)
            ? $"actors.node = {Self.Name}: a node with this name runs at {answer.From.Address}: stop it, or choose another name"
            : null;

    /// <summary>The refusal that follows from this node's copy of the root.</summary>
    public string? WhyRefused()
    {
        if (local.Copy.IsRemoved(Self.Incarnation))
            return Decommissioned;
        return local.Copy.Node(Self.Name)?.Card is { } card && card.Incarnation == Self.Incarnation && !_starts.Contains(card.Start)
            && (_starts.Length == 0 || card.Start > _starts[0] || _starts[0] == Self.Start)
                ? OldImage
                : null;
    }

    public string Decommissioned =>
        $"{Self.Name} was decommissioned: turn the machine off, or give it an empty actors.data-directory to add it again";

    public string LeftBehind =>
        $"the data folder of {Self.Name} is from before an upgrade that did not include it: set it aside with 'actors repair'";

    public string OldImage =>
        $"the data folder of {Self.Name} is an old image, because the cluster knows a later start: set it aside with 'actors repair'";
}
