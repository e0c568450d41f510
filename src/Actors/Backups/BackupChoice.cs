using Actors.Replication;
using Actors.Replication.Operations;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Backups;

/// <summary>Chooses the point for a restore that names none. It refuses unless all lines that the operator could mean agree.</summary>
/// <remarks>The line of a cluster is its own timeline, and before it the line of its parent up to the restored point.</remarks>
internal sealed class BackupChoice(BackupRepository repository, RestoreOptions options, CancellationToken cancellation)
{
    private const string NameOne = "with --cluster or actors.restore-cluster";

    private List<ClusterTimeline> _timelines = [];

    private BackupSelection Selection => options.Selection;

    /// <param name="points">All backups and increments of the target.</param>
    public async Task<Manifest> ChooseAsync(IEnumerable<StoredPoint> points)
    {
        await ReadTimelinesAsync(points).ConfigureAwait(false);
        var answers = new List<Answer>();
        foreach (var head in await HeadsAsync().ConfigureAwait(false))
        {
            if (await AnswerAsync(head).ConfigureAwait(false) is { } answer)
                answers.Add(answer);
        }

        if (answers.Count == 0)
            throw Refused(WhyNone());
        answers = await WithoutEmptySuccessorsAsync(answers).ConfigureAwait(false);
        if (answers.DistinctBy(answer => answer.Point?.Path ?? answer.Refusal).Count() > 1)
        {
            throw Refused($"{repository.Name} has backups of {answers.Count} clusters: name one {NameOne}, by its id; "
                + $"they are {string.Join(", ", answers.Select(answer => answer.Head))}");
        }

        return answers[0].Point ?? throw Refused(answers[0].Refusal);
    }

    /// <summary>The ids of the point's cluster, and of those that continue it on the line that the operator means.</summary>
    public async Task<List<string>> ClustersFromAsync(Manifest point, IEnumerable<StoredPoint> points)
    {
        await ReadTimelinesAsync(points).ConfigureAwait(false);
        var heads = await HeadsAsync().ConfigureAwait(false);
        var lines = heads.Select(LineOf).Where(line => line.Exists(each => each.Id == point.ClusterId));
        var later = lines.Select(line => line.TakeWhile(each => each.Id != point.ClusterId).ToList()).ToList();

        // Where the point's cluster is the end of a line itself, the others are copies for staging.
        var successors = later.Exists(line => line.Count == 0) ? [] : later.SelectMany(line => line).Select(each => each.Id);
        return [.. successors.Prepend(point.ClusterId).Distinct()];
    }

    private async Task ReadTimelinesAsync(IEnumerable<StoredPoint> points)
    {
        _timelines = ClusterTimeline.Of(repository, points, cancellation);
        foreach (var timeline in _timelines)
            await timeline.ReadAsync().ConfigureAwait(false);
    }

    /// <summary>The clusters at the ends of the lines that the operator could mean.</summary>
    private async Task<List<ClusterTimeline>> HeadsAsync()
    {
        if (options.Cluster is { } wanted)
        {
            return Manifest.IsHex(wanted, 32)
                ? _timelines.FindAll(timeline => timeline.Id == wanted)
                : _timelines.FindAll(timeline => timeline.Name == wanted && !HasSuccessor(timeline));
        }

        if (repository.Owner is not null)
        {
            var own = _timelines.Find(timeline => timeline.IsOwn) ?? ClusterTimeline.OfOwner(repository, cancellation);
            var hasHistory = options.Replace || own.Parent is not null || await own.AnyAsync(HasKeys).ConfigureAwait(false);
            if (hasHistory)
                return [own];
        }

        return _timelines.FindAll(timeline => !HasSuccessor(timeline));
    }

    // A child with another name, or beside a parent that still saves, may be a copy for staging.
    private bool HasSuccessor(ClusterTimeline parent)
    {
        if (parent.IsOwn || PointOrder.HasTwins(parent.Points))
            return false;       // a child continues only one of two twins
        var children = _timelines.Where(child => child.Parent?.ClusterId == parent.Id && child.Name == parent.Name);
        return children.Any(child => !parent.HasSavedSince(child.Parent!));
    }

    /// <summary>The cluster and its ancestors, as far as the target has them.</summary>
    private List<ClusterTimeline> LineOf(ClusterTimeline head)
    {
        List<ClusterTimeline> line = [head];
        while (_timelines.Except(line).FirstOrDefault(each => each.Id == line[^1].Parent?.ClusterId) is { } parent)
            line.Add(parent);
        return line;
    }

    /// <summary>Null when the line has never saved the selection.</summary>
    private async Task<Answer?> AnswerAsync(ClusterTimeline head)
    {
        try
        {
            if (await FindAsync(head).ConfigureAwait(false) is { } point)
                return new Answer(head, point, Refusal: "");
        }
        catch (OperationFailedException e) when (e.Outcome is Outcome.Failed)
        {
            return new Answer(head, Point: null, e.Message);
        }

        foreach (var timeline in Enumerable.Reverse(LineOf(head)))
        {
            if (await timeline.OldestAsync(Fits).ConfigureAwait(false) is { } first && first.Time > options.Time)
                return new Answer(head, Point: null, WhyTooEarly(head, first));
        }

        return null;
    }

    private async Task<Manifest?> FindAsync(ClusterTimeline head)
    {
        ClusterTimeline? child = null;
        foreach (var timeline in LineOf(head))
        {
            var found = child is null
                ? await timeline.LastAsync(options.Time, timeline.Points.Count, Fits).ConfigureAwait(false)
                : await FindInParentAsync(timeline, child).ConfigureAwait(false);
            if (found is not null && !PrecedesRestore(found, timeline))
                return found;
            child = timeline;
        }

        return null;
    }

    // The schedule of a new cluster may have saved it empty.
    private bool PrecedesRestore(Manifest point, ClusterTimeline timeline) =>
        timeline.Parent is not null && point.Parent is null && !HasKeys(point);

    private async Task<Manifest?> FindInParentAsync(ClusterTimeline parent, ClusterTimeline child)
    {
        var restored = child.Parent!.Point;
        var inherited = parent.IndexOf(restored) + 1;
        if (options.Time is not { } time)
            return await parent.LastAsync(time: null, inherited, Fits).ConfigureAwait(false);
        if (await parent.LastAsync(time, parent.Points.Count, Fits).ConfigureAwait(false) is not { } found)
            return null;
        var isInherited = inherited > 0 ? parent.IndexOf(found.Id) < inherited : time < PointTime.OfId(restored);
        if (isInherited)
            return found;
        throw Refused($"{time:u} is in a history that cluster {child.Id} has left, because it was restored from the earlier point "
            + $"{restored}: name that point with --backup or actors.restore-backup, or for that history name {parent.Id} {NameOne}");
    }

    private async Task<List<Answer>> WithoutEmptySuccessorsAsync(List<Answer> answers)
    {
        if (answers.Find(answer => answer.Point is { } point && HasKeys(point)) is not { Point: { } lost } chosen)
            return answers;
        var rest = new List<Answer>();
        foreach (var answer in answers)
        {
            if (answer == chosen || !await IsEmptySuccessorAsync(answer, lost).ConfigureAwait(false))
                rest.Add(answer);
        }

        return rest;
    }

    // A new cluster with the old settings has made backups before anybody restores.
    private async Task<bool> IsEmptySuccessorAsync(Answer answer, Manifest lost)
    {
        // A legacy backup has no name. Only a cluster without any key can then be told from one that has lost some.
        var isLegacy = lost.ClusterName is "";
        Func<Manifest, bool> hasData = isLegacy ? point => point.Parts.Any(part => part.HasKeys) : HasKeys;
        foreach (var timeline in LineOf(answer.Head))
        {
            var beganLater = timeline.Points[0].Time > lost.Time;
            var fitsName = isLegacy || timeline.Name == lost.ClusterName;
            if (!beganLater || !fitsName || await timeline.AnyAsync(hasData).ConfigureAwait(false))
                return false;
        }

        // A point that is damaged may have had keys.
        return answer.Point is not null || answer.Head.Points[0].Time > options.Time;
    }

    private string WhyTooEarly(ClusterTimeline head, Manifest first)
    {
        var subject = _timelines.Count == 1 ? $"{Selection}" : $"{Selection} of cluster {first.ClusterId}";
        var others = _timelines.Except(LineOf(head)).Any() ? $", or another cluster {NameOne}" : "";
        return $"{repository.Name} has no backup of {subject} at or before {options.Time:u}: "
            + $"name a later time, such as {PointTime.Text(first.Time)}{others}";
    }

    private string WhyNone()
    {
        var none = $"{repository.Name} has no backup of {Selection}";
        if (options.Cluster is not null)
            return $"{none} of cluster '{options.Cluster}': see 'actors backups list'";
        var followsOwnLine = options.Replace || repository.Owner?.Parent is not null;
        var mayBeElsewhere = followsOwnLine ? _timelines.Exists(timeline => !timeline.IsOwn) : _timelines.Exists(HasSuccessor);
        return mayBeElsewhere
            ? $"{none} in the history of this cluster: see 'actors backups list', and name another cluster {NameOne}"
            : $"{none}: see 'actors backups list'";
    }

    private bool Fits(Manifest manifest)
    {
        var hasParts = manifest.PartsOf(Selection).Any();
        if (Selection.Scope is BackupScope.Group or BackupScope.Keyspace)
            return hasParts;
        return manifest.Selection == Selection || (manifest.Selection.Scope is BackupScope.All && hasParts);
    }

    private bool HasKeys(Manifest manifest) => manifest.PartsOf(Selection).Any(part => part.HasKeys);

    /// <summary>What the line of a cluster gives: a point, or the reason why it has none.</summary>
    private sealed record Answer(ClusterTimeline Head, Manifest? Point, string Refusal);
}
