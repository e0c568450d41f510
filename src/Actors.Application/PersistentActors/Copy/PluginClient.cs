using System.Collections.Immutable;
using Actors.Hosting;
using Akka.Actor;
using Akka.Persistence;

namespace Actors.Persistence;

/// <summary>Talks to any journal and snapshot store with the messages that a persistent actor uses.</summary>
internal sealed class PluginClient(ActorSystem system, JournalPlugins plugins, CancellationToken cancellation)
{
    /// <summary>Marks the writes of a copy. Persistent actors count their instances from 1.</summary>
    public const int CopyInstance = -1;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly IActorRef _journal = Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(plugins.Journal);
    private readonly IActorRef _snapshots = Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(plugins.SnapshotStore);

    // The replicated journal accepts a gap in the numbers only after a command of its own.
    private readonly PluginData? _replicated = system.Settings.Config.GetConfig(plugins.Journal) is var config && Type.GetType(config.GetString("class")) == typeof(ReplicatedJournal)
        ? HostParts.Of(system).Journals.DataOf(plugins.Journal)
        : null;

    public async Task<(IReadOnlyList<IPersistentRepresentation> Events, long Highest)> ReplayAsync(string id, long from, long to, long max)
    {
        var answers = await AskAsync(_journal, id, asker => new ReplayMessages(from, to, max, id, asker), answer => answer is RecoverySuccess).ConfigureAwait(false);
        return ([.. answers.OfType<ReplayedMessage>().Select(answer => answer.Persistent)], ((RecoverySuccess)answers[^1]).HighestSequenceNr);
    }

    /// <exception cref="InvalidOperationException">A copy of the id would lose work that waits.</exception>
    public async Task RequireNoBacklogAsync(string id)
    {
        var journal = _replicated is null ? null : await _replicated.ReaderAsync(id).ConfigureAwait(false);
        if (journal is not null && await journal.Entities.HasBacklogAsync(id).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"'{id}' was not copied, because its messages, timers or effects would be lost: wait, drop them with 'actors backlog', "
                + $"or move the whole journal with {nameof(JournalMove)}");
        }
    }

    /// <summary>Null when the event is missing.</summary>
    public async Task<IPersistentRepresentation?> FindAsync(string id, long number)
        => await ReplayAsync(id, number, number, 1).ConfigureAwait(false) is ([var found, ..], _) ? found : null;

    /// <summary>
    /// A class may fill a new member by chance each time that it is read. So the writer and the time count before the bytes.
    /// </summary>
    public bool IsCopy(IPersistentRepresentation copy, IPersistentRepresentation original)
    {
        var hasSameWriter = !string.IsNullOrEmpty(original.WriterGuid) && copy.WriterGuid == original.WriterGuid;
        var hasSameOrigin = original.Timestamp > 0 ? copy.Timestamp == original.Timestamp : hasSameWriter;
        return hasSameOrigin || BytesOf(copy).SequenceEqual(BytesOf(original));

        byte[] BytesOf(IPersistentRepresentation stored) => system.Serialization.Serialize(stored.Payload);
    }

    /// <summary>Writes events with consecutive numbers. <paramref name="after"/> is the highest number that the journal has for their id.</summary>
    public async Task WriteAsync(IReadOnlyList<IPersistentRepresentation> events, long after)
    {
        var (id, first, last) = (events[0].PersistenceId, events[0].SequenceNr, events[^1].SequenceNr);
        if (first > after + 1)
            await TrySkipAsync(id, first - 1).ConfigureAwait(false);
        await AskAsync(
            _journal,
            id,
            asker => new WriteMessages([new AtomicWrite(events.ToImmutableList())], asker, CopyInstance),
            answer => answer is WriteMessageSuccess written && written.Persistent.SequenceNr == last).ConfigureAwait(false);
    }

    /// <summary>Leaves an id without events, and with a highest number. Other journals learn a number only from an event, so they get an empty one that is deleted at once.</summary>
    public async Task KeepOnlyNumberAsync(string id, long highest, long after)
    {
        if (after < highest && !await TrySkipAsync(id, highest).ConfigureAwait(false))
            await WriteAsync([new Persistent(Array.Empty<byte>(), highest, id)], after).ConfigureAwait(false);
        await DeleteEventsAsync(id, highest).ConfigureAwait(false);
    }

    public Task DeleteEventsAsync(string id, long to)
        => AskAsync(_journal, id, asker => new DeleteMessagesTo(id, to, asker), answer => answer is DeleteMessagesSuccess);

    public Task DeleteSnapshotsAsync(string id)
        => AskAsync(_snapshots, id, _ => new DeleteSnapshots(id, SnapshotSelectionCriteria.Latest), done => done is DeleteSnapshotsSuccess);

    public async Task<SelectedSnapshot?> LoadSnapshotAsync(string id)
    {
        var answers = await AskAsync(_snapshots, id, _ => new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue), answer => answer is LoadSnapshotResult).ConfigureAwait(false);
        return ((LoadSnapshotResult)answers[^1]).Snapshot;
    }

    /// <summary>Returns false when the store has this snapshot or a newer one. An actor may save several with one number.</summary>
    public async Task<bool> SaveIfNewerAsync(SelectedSnapshot snapshot)
    {
        var id = snapshot.Metadata.PersistenceId;
        if (await LoadSnapshotAsync(id).ConfigureAwait(false) is { } stored && OrderOf(stored).CompareTo(OrderOf(snapshot)) >= 0)
            return false;
        await AskAsync(_snapshots, id, _ => new SaveSnapshot(snapshot.Metadata, snapshot.Snapshot), answer => answer is SaveSnapshotSuccess).ConfigureAwait(false);
        return true;

        // Some databases keep only milliseconds.
        static (long, long) OrderOf(SelectedSnapshot one)
            => (one.Metadata.SequenceNr, one.Metadata.Timestamp.Ticks / TimeSpan.TicksPerMillisecond);
    }

    /// <summary>Raises the highest number of an id. False for another kind of journal, which cannot do that.</summary>
    public async Task<bool> TrySkipAsync(string id, long to)
    {
        if (_replicated is null)
            return false;
        var journal = await _replicated.WriterAsync(id).ConfigureAwait(false);
        await journal.SkipAsync(id, to).ConfigureAwait(false);
        return true;
    }

    private async Task<List<object>> AskAsync(IActorRef plugin, string id, Func<IActorRef, object> request, Func<object, bool> isLast)
    {
        var done = new TaskCompletionSource<List<object>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var asker = system.ActorOf(LocalProps.Create(() => new Collector(isLast, done)));
        try
        {
            plugin.Tell(request(asker), asker);
            return await done.Task.WaitAsync(Patience, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            throw new InvalidOperationException($"'{id}' was not copied completely: {plugin.Path.Name}: {e.Message}", e);
        }
        finally
        {
            system.Stop(asker);
        }
    }

    /// <summary>Collects the answers to one request.</summary>
    private sealed class Collector(Func<object, bool> isLast, TaskCompletionSource<List<object>> done) : UntypedActor
    {
        private readonly List<object> _answers = [];

        protected override void OnReceive(object message)
        {
            _answers.Add(message);
            if (CauseOf(message) is { } cause)
                done.TrySetException(cause);
            else if (isLast(message))
                done.TrySetResult([.. _answers]);
        }

        private static Exception? CauseOf(object answer) => answer switch
        {
            ReplayMessagesFailure failure => failure.Cause,
            WriteMessagesFailed failure => failure.Cause,
            WriteMessageRejected failure => failure.Cause,
            DeleteMessagesFailure failure => failure.Cause,
            DeleteSnapshotsFailure failure => failure.Cause,
            LoadSnapshotFailed failure => failure.Cause,
            SaveSnapshotFailure failure => failure.Cause,
            _ => null,
        };
    }
}
