using System.Text;
using Actors.Replication;

namespace Actors.Edge.Control;

/// <summary>The revisions that the control group knows.</summary>
/// <param name="History">See <see cref="News.History"/>.</param>
/// <param name="Floor">An edge with an earlier revision needs the whole state.</param>
internal sealed record Revisions(long History, long Floor, long Last);

/// <summary>The records of the control group: the latest change of each subject in the order of revisions, and indexes to find them.</summary>
internal static class ControlState
{
    public const string Subjects = "subject/";

    private const string Changes = "change/";
    private const string RevisionsKey = "revisions";
    private const int PageBytes = 48_000;

    private static readonly TimeSpan InvalidationsKept = TimeSpan.FromDays(7);

    public static T? Read<T>(this IStateReader state, string key) => state.Get(Encoding.UTF8.GetBytes(key)) is { } bytes ? Json.Read<T>(bytes) : default;

    public static IEnumerable<T> ReadAll<T>(this IStateReader state, string prefix) => state.From(prefix, prefix).Select(bytes => Json.Read<T>(bytes));

    public static IEnumerable<byte[]> From(this IStateReader state, string prefix, string first) =>
        state.Scan(Encoding.UTF8.GetBytes(first), [.. Encoding.UTF8.GetBytes(prefix), 0xFF]).Select(pair => pair.Value);

    public static void Write<T>(this IStateSpace state, string key, T value) => state.Put(Encoding.UTF8.GetBytes(key), Json.Write(value));

    public static void Remove(this IStateSpace state, string key) => state.Delete(Encoding.UTF8.GetBytes(key));

    public static Change? Latest(this IStateReader state, string subject) => state.Read<Change>(KeyOf(state.Read<long>(Subjects + subject)));

    public static Revisions RevisionsOf(IStateReader state) => state.Read<Revisions>(RevisionsKey) ?? new Revisions(0, 0, 0);

    /// <summary>Revisions are milliseconds of log time, so that a new or restored group repeats none.</summary>
    public static long NextRevision(this ApplyContext context) => Math.Max(RevisionsOf(context.State).Last + 1, context.Timestamp.ToUnixTimeMilliseconds());

    /// <summary>Stores a change and tells the watchers.</summary>
    public static Change Append(this ApplyContext context, Change change, TimeSpan? invalidationsKept = null)
    {
        var (state, before) = (context.State, RevisionsOf(context.State));
        var revisions = before.Last == 0 ? new Revisions(change.Revision, change.Revision, change.Revision) : before with { Last = change.Revision };
        var firstKept = change.Revision - (long)(invalidationsKept ?? InvalidationsKept).TotalMilliseconds;
        foreach (var old in state.ReadAll<long>(Subjects + "invalidation ").Take(2).Where(revision => revision < firstKept).ToList())
        {
            state.Remove(KeyOf(old));
            state.Remove(Subjects + new Change(old).Subject());
            revisions = revisions with { Floor = Math.Max(revisions.Floor, old) };
        }

        state.Remove(KeyOf(state.Read<long>(Subjects + change.Subject())));
        state.Write(Subjects + change.Subject(), change.Revision);
        state.Write(KeyOf(change.Revision), change);
        state.Write(RevisionsKey, revisions);
        context.Publish("news"u8.ToArray(), Json.Write(new News(before.Last, change.Revision, [change]) { History = revisions.History }));
        return change;
    }

    /// <summary>Edges may know changes that the group has lost. So revisions leap a day ahead, and each edge takes the whole state.</summary>
    public static void BeginHistory(this ApplyContext context)
    {
        var revision = context.NextRevision() + (long)TimeSpan.FromDays(1).TotalMilliseconds;
        context.State.Write(RevisionsKey, new Revisions(revision, revision, revision));
    }

    /// <summary>Only for the beginning of a history, because the changes keep their revisions.</summary>
    public static void SuspendKeys(this IStateSpace state)
    {
        foreach (var change in state.ReadAll<long>(Subjects + "key ").Select(revision => state.Read<Change>(KeyOf(revision))!).ToList())
            state.Write(KeyOf(change.Revision), change with { Key = change.Key!.Suspended() });
    }

    /// <summary>One page of news.</summary>
    /// <param name="isWhole">The page continues the whole state.</param>
    public static News NewsAfter(this IStateReader state, long after, bool isWhole)
    {
        var revisions = RevisionsOf(state);
        if (!isWhole && (after < revisions.Floor || after > revisions.Last))
            (after, isWhole) = (0, true);
        var (changes, size) = (new List<Change>(), 0);
        foreach (var bytes in isWhole ? WithoutInvalidations(state, after) : state.From(Changes, KeyOf(after + 1)))
        {
            if ((size += bytes.Length) > PageBytes && changes.Count > 0)
                return new News(after, changes[^1].Revision, changes, HasMore: true) { History = revisions.History };
            changes.Add(Json.Read<Change>(bytes));
        }

        return new News(after, revisions.Last, changes) { History = revisions.History, IsLatest = true };
    }

    private static IEnumerable<byte[]> WithoutInvalidations(IStateReader state, long after) =>
        from kind in (string[])["distribution ", "key ", "certificate "]
        from revision in state.ReadAll<long>(Subjects + kind)
        where revision > after
        orderby revision
        select state.Get(Encoding.UTF8.GetBytes(KeyOf(revision)))!;

    private static string KeyOf(long revision) => $"{Changes}{revision:D19}";
}
