namespace Actors.Edge.Settings;

/// <summary>A behavior whose guards also act on paths that an earlier one takes.</summary>
/// <param name="Position">Among the behaviors.</param>
/// <param name="Exceptions">The positions of the narrower behaviors before it. Its guards leave their paths alone.</param>
internal sealed record HiddenBehavior(int Position, int[] Exceptions);

/// <summary>Finds the behaviors whose paths are taken by earlier ones, wholly or in part.</summary>
internal sealed class Shadowing
{
    // Usual patterns need about one step for each character and each earlier pattern that they overlap.
    private const int SharedSteps = 50_000;
    private const int MinSteps = 2_000;

    private readonly IReadOnlyList<Behavior> _behaviors;
    private readonly Glob[] _globs;
    private readonly int _stepsForGuards;
    private readonly List<HiddenBehavior> _hidden = [];
    private readonly List<string> _warnings = [];

    /// <param name="behaviors">The last one is that of the distribution.</param>
    public Shadowing(IReadOnlyList<Behavior> behaviors)
    {
        _behaviors = behaviors;
        _globs = [.. behaviors.SkipLast(1).Select(behavior => new Glob(behavior.Cache.Pattern))];
        var guarded = Enumerable.Range(0, _globs.Length).Count(HasGuards);
        _stepsForGuards = MinSteps + (SharedSteps / Math.Max(1, guarded));
        foreach (var position in Enumerable.Range(0, _globs.Length).Where(position => EarlierOverlaps(position).Any()))
        {
            var search = CreateSearch(position);
            if (search.Find(_globs[position], Glob.All, _globs.Take(position)) is null)
                AddHidden(position, isProven: !search.IsExhausted);
            else
                AddPartlyHidden(position);
        }
    }

    public IReadOnlyList<HiddenBehavior> Hidden => _hidden;

    /// <summary>At most one line for each behavior.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Each behavior has its own budget, so that an intricate pattern does not use up that of the others.</summary>
    private GlobSearch CreateSearch(int position) => new(HasGuards(position) ? _stepsForGuards : MinSteps);

    private bool HasGuards(int position) => _behaviors[position].OwnGuards != Guards.None;

    private IEnumerable<int> EarlierOverlaps(int position) =>
        Enumerable.Range(0, position).Where(earlier => _globs[earlier].MayOverlap(_globs[position]));

    private string PathAt(int position) => _behaviors[position].Cache.Path;

    private int[] NarrowerBefore(int position, GlobSearch search) =>
        [.. EarlierOverlaps(position).Where(earlier => search.IsNarrower(_globs[earlier], _globs[position]))];

    /// <param name="isProven">False if the search has given up. In doubt, the guards act.</param>
    private void AddHidden(int position, bool isProven)
    {
        var (search, glob) = (CreateSearch(position), _globs[position]);
        var hasGuards = HasGuards(position);
        if (hasGuards)
        {
            var narrower = NarrowerBefore(position, search);
            var leaveNothing = search.IsCovered(glob, narrower.Select(earlier => _globs[earlier]));
            _hidden.Add(new HiddenBehavior(position, leaveNothing ? [] : narrower));
        }

        if (isProven && !search.IsExhausted)
        {
            var wider = EarlierOverlaps(position).Where(earlier => search.IsCovered(glob, [_globs[earlier]])).Select(PathAt);
            _warnings.Add($"path = {PathAt(position)} is hidden by {wider.FirstOrDefault() ?? "the patterns"} before it, "
                + $"so {(hasGuards ? "only its guards act" : "it is never used")}: put the narrower pattern first");
        }
        else if (hasGuards)
        {
            _warnings.Add(Undecided(position));
        }
    }

    /// <summary>An earlier behavior that shares some paths must not let in a viewer whom this one keeps out.</summary>
    private void AddPartlyHidden(int position)
    {
        var guards = _behaviors[position].OwnGuards;
        var weaker = EarlierOverlaps(position).Where(earlier => guards.KeepOutMoreThan(_behaviors[earlier])).ToList();
        if (weaker.Count == 0)
            return;
        var search = CreateSearch(position);
        var exceptions = NarrowerBefore(position, search);
        if (weaker.Except(exceptions).Any())
            _hidden.Add(new HiddenBehavior(position, exceptions));
        if (search.IsExhausted)
            _warnings.Add(Undecided(position));
    }

    private string Undecided(int position) => $"path = {PathAt(position)} takes too long to compare with the patterns before it, "
        + "so its guards act on their paths too: move it up, or use fewer * and ?";
}
