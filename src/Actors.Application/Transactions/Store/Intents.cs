using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.TransactionStore;

/// <summary>Keeps the intents of one group during a command, and ends all of a run at once.</summary>
internal sealed class Intents(ApplyContext context, EntityCommits commits)
{
    /// <param name="draft">The bytes of the commit. Its uploads no longer expire.</param>
    public void Add(RunRoot root, StagedCommit staged, Content draft)
    {
        EntityHead.In(staged.Space).Advance(staged.Space);
        staged.Space.Put(TransactionRows.IntentKey, new Intent(root, context.Index, draft).Encode());
        foreach (var content in UploadsOf(staged.Commit).Append(draft))
            Uploads.Keep(context.State, content);
    }

    public void List(OpenRun run) => context.State.Put(TransactionRows.PreparedKey(run.Root.Run), run.Encode());

    /// <summary>Checks nothing. Returns the new version, or 0 when the entities must load theirs.</summary>
    public long Store(long run)
    {
        var all = Remove(run);
        var areUnchanged = all.Count > 0;
        foreach (var (intent, commit) in all)
        {
            // An operator or an ordinary actor may have changed the history meanwhile.
            var staged = commits.Stage(commit, mayBeNew: false);
            var added = (staged.Record?.Highest ?? 0) - commit.Highest;
            var hasChanged = added != 0 || EntityHead.In(staged.Space).Version != intent.Version;
            commit.Highest += added;
            commit.FirstEvent += added;
            commit.Erasure += commit.Erasure > 0 ? added : 0;
            commit.Handled = WaitingRow.In(staged.Space, Inbox.KeyOf(commit.Handled)) is null ? 0 : commit.Handled;
            commits.Store(staged);
            if (hasChanged)
                commits.MarkStale(staged.Space);
            areUnchanged &= !hasChanged;
        }

        return areUnchanged ? context.Index : 0;
    }

    public void Drop(long run) => Remove(run).ForEach(each => commits.DropParts(each.Commit));

    private static List<Content> UploadsOf(EntityCommit commit)
    {
        List<Content> contents = [];
        var events = new ByteReader(commit.Events);
        for (var left = events.Remaining > 0 ? events.Int32() : 0; left > 0; left--)
        {
            var fields = new ByteReader(events.Block());
            contents.Add(Content.Read(ref fields));
        }

        return contents;
    }

    private List<(Intent Intent, EntityCommit Commit)> Remove(long run)
    {
        var key = TransactionRows.PreparedKey(run);
        if (context.State.Get(key) is not { } row)
            return [];
        context.State.Delete(key);
        return [.. OpenRun.Decode(row).Ids.Select(Remove)];
    }

    private (Intent Intent, EntityCommit Commit) Remove(string id)
    {
        var space = TransactionRows.SpaceOf(context, id);
        var intent = TransactionRows.IntentIn(space)!;
        space.Delete(TransactionRows.IntentKey);
        var commit = EntityCommit.Decode(Uploads.Read(context.State, intent.Commit));
        Uploads.Remove(context.State, intent.Commit);
        UploadsOf(commit).ForEach(content => Uploads.Reopen(context, content));
        return (intent, commit);
    }
}
