using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Transactions;
using Actors.Typed;

namespace Actors.EntityRuntime;

/// <summary>Encodes what a handler does, while it does it.</summary>
/// <param name="writer">The writer of the events.</param>
internal sealed class PendingCommit(EntityHost host, JournalGroups groups, EntityAddress self, string writer) : ITurnOutput
{
    /// <summary>Bounds the work of one log entry.</summary>
    private const int MaxBacklogItems = 1_000;

    private EntityCommit? _commit;

    /// <summary>The number of the entity's last event before this commit.</summary>
    public required long LastEvent { get; init; }

    /// <summary>The entity's last erasure before this commit; 0 for none.</summary>
    public required long EarlierErasure { get; init; }

    public bool Erases => _commit?.Erasure > 0;

    public long LastErasure => Erases ? Commit.Erasure : EarlierErasure;

    /// <summary>A read makes none.</summary>
    public EntityCommit Commit => _commit ??= new EntityCommit();

    public List<(ReadOnlyMemory<byte> Content, IReadOnlyList<string> Tags)> Events { get; } = [];

    /// <summary>The number of the events that earlier turns of the same transaction have recorded; usually 0.</summary>
    public int EarlierEvents { get; private set; }

    /// <summary>Set when the commit is only one part of a transaction of this entity.</summary>
    public TransactionRoot? Transaction { get; set; }

    public bool HasChanges => Events.Count > 0 || _commit?.BacklogItems > 0 || Transaction is not null;

    /// <summary>Begins with the changes of an earlier turn, which stay as they are.</summary>
    public void Continue(PendingCommit earlier)
    {
        Events.AddRange(earlier.Events);
        EarlierEvents = Events.Count;
        Commit.Messages.AddRange(earlier.Commit.Messages);
        Commit.Timers.AddRange(earlier.Commit.Timers);
        Commit.Effects.AddRange(earlier.Commit.Effects);
        Commit.TokenReceipts.AddRange(earlier.Commit.TokenReceipts);
        Commit.Indexes = earlier.Commit.Indexes;
        Commit.Erasure = earlier.Commit.Erasure;
    }

    /// <summary>True when it has more than the turn that it continues.</summary>
    public bool Exceeds(PendingCommit? earlier) => Events.Count > EarlierEvents || ItemsOf(_commit) != ItemsOf(earlier?._commit);

    public void Clear()
    {
        Events.Clear();
        _commit = null;
        Transaction = null;
    }

    public void Record(object change) => Events.Add(host.EncodeEvent(change, writer));

    public void Erase()
    {
        Events.Add((ErasureMark.Create(DateTime.UtcNow.Ticks), Tags: []));
        Commit.Erasure = LastEvent + Events.Count;
        Commit.Timers.Clear();
    }

    public void Send(SentMessage message)
    {
        var target = host.ClassOf(message.Entity).AddressOf(message.Id, groups);
        host.Ids[message.Entity].RequireUnreserved(message.Id);
        Commit.Messages.Add(new Parcel(ParcelKind.Message, EncodeItem(message.Message, EarlierErasure)) { From = self, To = target });
    }

    // The delay counts too, so a late clock of this node makes no timer early.
    public void Schedule(ScheduledTimer timer, TimeSpan delay) => Commit.Timers.Add(new TimerChange(
        timer.Name, EncodeItem(timer.Message, LastErasure), (long)delay.TotalMilliseconds, timer.Time.ToUnixTimeMilliseconds() + 1));

    public void Cancel(string name) => Commit.Timers.Add(new TimerChange(name, EncodeItem(item: null, LastErasure)));

    public void Emit(object effect, string? key) =>
        Commit.Effects.Add(new NewEffect(EncodeItem(effect, EarlierErasure, EffectOutbox.MaxEffectBytes), key));

    private static int ItemsOf(EntityCommit? commit) => commit is null ? 0 : commit.BacklogItems + commit.TokenReceipts.Count;

    /// <param name="erasure">Each later erasure ends the timer, or drops the return or the result.</param>
    private ReadOnlyMemory<byte> EncodeItem(object? item, long erasure, int maxBytes = Parcel.MaxPayloadBytes)
    {
        if (Commit.BacklogItems == MaxBacklogItems)
            throw new CommandRejectedException($"a request may have {MaxBacklogItems} messages, timers and effects: continue in a timer");
        var bytes = host.Messages.Write(item);
        host.Messages.NoteWaiting(bytes);
        bytes = new PayloadStamp(CallerContext.Current.Json, erasure).AddTo(bytes);
        return bytes.Length <= maxBytes
            ? bytes
            : throw new CommandRejectedException($"{item?.GetType().Name} of {bytes.Length} bytes is over the limit of {maxBytes}");
    }
}
