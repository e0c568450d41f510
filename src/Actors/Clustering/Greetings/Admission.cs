namespace Actors.Clustering;

/// <summary>Finds out whether this process may be its node. It may be a clone, an old image, or decommissioned.</summary>
internal sealed class Admission(LocalRoot local, RootStore store)
{
    private const int StartsKept = 1_000;
    private const string StartEmpty = "keep it, and start the node with an empty actors.data-directory";

    /// <summary>How long another process with this node's name gets to answer.</summary>
    private static readonly TimeSpan RivalPatience = TimeSpan.FromSeconds(2);

    private readonly string? _refusal = store.Get(RootStore.Refusal, (ref r) => r.Text());
    private bool _isChosen = store.Get(RootStore.Chosen, (ref r) => r.Bool());
    private long[] _starts = store.Get(RootStore.Starts, (ref r) => r.List((ref each) => each.Int64())) ?? [];
    private (NodeCard Card, TimeSpan Since)? _rival;

    /// <summary>True when the folder has ever had another address, so that it may be a clone.</summary>
    public bool HasMoved { get; } =
        (store.Get(RootStore.OnlyAddress, (ref r) => r.Text()) ?? local.Copy.CardOf(local.Card)?.Address) is { } only
        && only != local.Card.Address;

    /// <summary>The address that this start has left, where an original would run. Null too for a node without peers.</summary>
    public string? FormerAddress { get; } =
        local.Copy.HasAddress(local.Card) || local.Nodes.Count == 1 ? null : local.Copy.CardOf(local.Card)?.Address;

    /// <summary>The starts that the root may have on record for this folder. Empty for a chosen folder, which replaces any.</summary>
    public IReadOnlyList<long> Lineage => _isChosen ? [] : [.. SinceRecorded];

    private NodeCard Self => local.Card;

    private IEnumerable<long> SinceRecorded => _starts.Where(start => start >= (local.Copy.CardOf(Self)?.Start ?? 0));

    /// <summary>Stores this start, beside the earlier ones that the root may have on record.</summary>
    public void NoteStart()
    {
        _starts = [.. SinceRecorded.Take(StartsKept), Self.Start];
        store.Put(RootStore.Starts, w => w.List(_starts, w.Int64));
        store.Put(RootStore.OnlyAddress, w => w.Text(HasMoved ? "" : Self.Address));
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
    public string? RivalAddress => _rival?.Card.Address;

    /// <summary>True while that process gets time to answer. Afterwards, the leader of the root decides whether it is silent.</summary>
    public bool AwaitsRival(TimeSpan now) => now - _rival?.Since < RivalPatience;

    /// <summary>The refusal when this answer is from a living process that has the name.</summary>
    public string? WhySecond(Greeting answer) =>
        answer.Id != 0 && _rival?.Card.Incarnation == answer.From.Incarnation
            && (local.Identity is null || answer.Cursor <= local.Copy.Cursor)
            ? NameInUse(answer.From)
            : null;

    /// <summary>The refusal that follows from this node's folder and its copy of the root.</summary>
    public string? WhyRefused() => local.Copy.IsRemoved(Self.Incarnation) ? Decommissioned : WhyOtherFolder();

    /// <summary>The refusal of one of two folders of this node.</summary>
    public string? WhyOtherFolder() => _refusal ?? WhyDiverged(local.Copy);

    /// <summary>The refusal when <paramref name="copy"/> records a start of this folder that the folder does not know.</summary>
    public string? WhyDiverged(RootCopy copy) =>
        copy.CardOf(Self) is { } recorded && HasMissed(recorded) ? Describe(Verdict.Diverged, recorded) : null;

    /// <summary>True when this process must end, because <paramref name="peer"/> knows another one under its name.</summary>
    /// <remarks>Clones object to their originals too. So the cluster's recorded process ends only if it is the copy.</remarks>
    public bool MustYield(NodeCard peer, Verdict verdict, NodeCard rival)
    {
        var mayBeCloneAgainstOriginal = local.Copy.HasAddress(Self) && !local.Copy.HasAddress(peer);
        var isCopyOfRival = rival.Address == FormerAddress && rival.Start < Self.Start;
        return verdict switch
        {
            Verdict.Duplicate when isCopyOfRival => true,
            _ when mayBeCloneAgainstOriginal => false,
            Verdict.Duplicate => !local.IsRegistered || rival.Incarnation != Self.Incarnation,
            _ => !local.IsRegistered && HasMissed(rival),
        };
    }

    /// <summary>Stores a refusal. Otherwise a clone that is started again and again would get in when its original restarts.</summary>
    public void StayRefused(string why) => store.Put(RootStore.Refusal, w => w.Text(why));

    /// <summary>Ends an operator's choice of this folder, when the root has recorded it.</summary>
    public void EndChoiceIfRecorded()
    {
        if (!_isChosen || !local.IsRegistered)
            return;
        _isChosen = false;
        store.Delete(RootStore.Chosen);
    }

    /// <summary>The line for an objection. Either folder may have the newest data, so only an operator can choose.</summary>
    public string Describe(Verdict verdict, NodeCard rival)
    {
        if (rival.Incarnation != Self.Incarnation)
            return NameInUse(rival);
        var cause = verdict is Verdict.Duplicate
            ? $"{Self.Name} has two data folders, and the other one was found running at {rival.Address}"
            : $"the data folder of {Self.Name} is an old image, or a clone has replaced it: the cluster knows a start at {rival.Address}";
        return $"{cause}; to use this folder, stop the other one and run 'actors nodes choose FOLDER' here; otherwise leave it off";
    }

    public string Decommissioned =>
        $"{Self.Name} was decommissioned: turn the machine off, or give it an empty actors.data-directory to add it again";

    public string LeftBehind =>
        $"the data folder of {Self.Name} is from before an upgrade that did not include it: {StartEmpty}";

    public string OldImage =>
        $"the data folder of {Self.Name} is an old image, from before the node joined its cluster: {StartEmpty}";

    private static string NameInUse(NodeCard rival) =>
        $"actors.node = {rival.Name}: a node with this name runs at {rival.Address}: stop it, or choose another name";

    private bool HasMissed(NodeCard recorded)
    {
        if (_isChosen || _starts.Contains(recorded.Start))
            return false;
        var isFirstStart = _starts.Length == 0 || _starts[0] == Self.Start;
        return isFirstStart || recorded.Start > _starts[0];
    }
}
