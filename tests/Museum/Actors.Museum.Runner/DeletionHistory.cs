namespace Actors.Museum;

/// <summary>The deletions of a run. It says which deleted events a generation of a projection must get, and which it must not.</summary>
internal sealed class DeletionHistory
{
    private readonly Dictionary<string, long> _subscribed = [];
    private readonly List<Deletion> _all = [];

    /// <summary>Call it when all slices of this generation have been seen open.</summary>
    public void OnSubscribed(string projection, long generation) =>
        _subscribed[projection] = Math.Max(generation, _subscribed.GetValueOrDefault(projection));

    /// <summary>Call it before the request.</summary>
    public Deletion Begin(string id, long to)
    {
        _all.Add(new Deletion(id, to, new Dictionary<string, long>(_subscribed)));
        return _all[^1];
    }

    public bool MayBeDeleted(string id, long number) => FirstOf(id, number) is not null;

    public bool IsOwed(string projection, long generation, string id, long number) =>
        FirstOf(id, number) is not { } deletion || deletion.Subscribed.GetValueOrDefault(projection) == generation;

    /// <summary>True when the event was deleted before this generation of the state machine began.</summary>
    public bool IsForbidden(long generation, string id, long number) =>
        _all.Exists(deletion => deletion.Id == id && number <= deletion.To && deletion.GenerationAfter < generation);

    private Deletion? FirstOf(string id, long number) => _all.Find(deletion => deletion.Id == id && number <= deletion.To);

    /// <param name="Subscribed">For each projection, the last generation that was known to run before it.</param>
    internal sealed record Deletion(string Id, long To, Dictionary<string, long> Subscribed)
    {
        /// <summary>The generation of the state machine, as it was read after the deletion had succeeded.</summary>
        public long? GenerationAfter { get; set; }
    }
}
