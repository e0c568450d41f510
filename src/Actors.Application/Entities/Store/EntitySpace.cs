using System.IO.Hashing;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed;
using Actors.Typed.Messaging;

namespace Actors.Persistence.EntityStore;

/// <summary>The first byte of a key in an <see cref="EntitySpace"/>, beside <see cref="RowKeys"/>. The numbers are stored.</summary>
internal enum EntityRow : byte
{
    Head = 32,
    Snapshot = 33,
    Inbox = 34,
    Parcel = 35,

    /// <summary>By the name of a timer: its key in the inbox.</summary>
    Fired = 36,

    /// <summary>By a sender: the number of its parcels in the inbox.</summary>
    Arrived = 37,

    /// <summary>By a channel: the number of its waiting messages.</summary>
    Leaving = 38,
    Token = 39,

    /// <summary>By a <see cref="DueKind"/>: the entity's key in the <see cref="DueList"/>.</summary>
    DueKey = 40,

    /// <summary>By the number of a parcel: its <see cref="ParcelMarks"/>.</summary>
    Marks = 41,

    /// <summary>The number of the last <see cref="ErasureMark"/>.</summary>
    Erasure = 42,

    /// <summary>The entity's <see cref="IndexStore.RowList"/>.</summary>
    IndexList = 43,

    /// <summary>Its <see cref="TransactionStore.Intent"/>.</summary>
    Intent = 44,

    /// <summary>When the last erasure began, and when it was complete: see <see cref="ErasureLedger"/>.</summary>
    ErasureTimes = 45,

    /// <summary>When an effect from before the last erasure has had its last step.</summary>
    LateEffect = 46,

    /// <summary>This and the next kinds are in the space of the empty id, which all entities share.</summary>
    Expiry = 48,
    Receipt = 49,
    TokenAge = 50,
    Due = 51,

    /// <summary>By a persistence id: how far its unfinished erasure has come.</summary>
    Erasing = 52,

    /// <summary>By the key of a token's receipt: the erasure that its request has made. A purge erases that reply too.</summary>
    ErasingReply = 53,

    /// <summary>For this and the next five kinds, see <see cref="IndexStore.IndexKeys"/>.</summary>
    Indexes = 54,
    IndexEntry = 55,
    IndexTotal = 56,
    IndexMark = 57,
    Claim = 58,
    ClaimReview = 59,

    /// <summary>For this and the next two kinds, see <see cref="TransactionStore.TransactionRows"/>.</summary>
    Term = 60,
    PreparedRun = 61,
    Decision = 62,

    /// <summary>By its time and its persistence id: an erasure whose data may still be in a file.</summary>
    OpenErasure = 64,

    /// <summary>By a persistence id: an erasure that the target of the backups does not list yet.</summary>
    UnlistedErasure = 65,

    /// <summary>How far the search for the erasures of earlier levels has come.</summary>
    ErasureSearch = 66,

    /// <summary>The group's <see cref="Moves.MoveState"/>.</summary>
    Move = 67,
}

/// <summary>The part of the journal's state with the rows of one entity.</summary>
/// <param name="context">Null in a query.</param>
internal sealed class EntitySpace(IStateReader state, ApplyContext? context, byte[] prefix) : ApplyContext, IStateSpace
{
    private const int IdOffset = 1 + sizeof(ushort);

    public byte[] Prefix => prefix;

    /// <summary>The persistence id.</summary>
    public ReadOnlySpan<byte> Id => prefix.AsSpan(IdOffset);

    /// <summary>The context of the whole journal.</summary>
    public ApplyContext Journal => context ?? throw MachineCall.NoCommand();

    public int Level => state.Level;

    public int LibraryLevel => state.LibraryLevel;

    public override IStateSpace State => this;

    public override long Index => Journal.Index;

    public override DateTimeOffset Timestamp => Journal.Timestamp;

    internal override long WallTime => Journal.WallTime;

    internal override StoredTrace Trace { get; set; }

    internal override BacklogIndex? Backlog => Journal.Backlog;

    // One command has the commits of many entities.
    internal override UInt128 UniqueId => Journal.UniqueId ^ XxHash128.HashToUInt128(prefix);

    public static EntitySpace Of(ApplyContext journal, ReadOnlySpan<byte> id) => new(journal.State, journal, PrefixOf(id));

    public static EntitySpace Of(IStateReader journal, ReadOnlySpan<byte> id) => new(journal, context: null, PrefixOf(id));

    public static byte[] PrefixOf(ReadOnlySpan<byte> id) => [JournalKeys.EntityKind, (byte)(id.Length >> 8), (byte)id.Length, .. id];

    /// <summary>0 for a key outside all spaces.</summary>
    public static int PrefixLength(ReadOnlySpan<byte> key) =>
        key is [JournalKeys.EntityKind, var high, var low, ..] ? Math.Min(key.Length, IdOffset + (high << 8) + low) : 0;

    /// <summary>The persistence id in a whole key.</summary>
    public static ReadOnlySpan<byte> IdIn(ReadOnlySpan<byte> key) => key[IdOffset..PrefixLength(key)];

    /// <summary>A key within a space.</summary>
    public static byte[] Key(EntityRow kind, ReadOnlySpan<byte> rest = default) => [(byte)kind, .. rest];

    /// <summary>The whole key of a row that belongs to no entity.</summary>
    public static byte[] SharedKey(EntityRow kind, ReadOnlySpan<byte> rest = default) =>
        [JournalKeys.EntityKind, 0, 0, (byte)kind, .. rest];

    public byte[] WholeKey(ReadOnlySpan<byte> key) => [.. prefix, .. key];

    public byte[]? Get(ReadOnlySpan<byte> key) => state.Get(WholeKey(key));

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) =>
        state.Scan(WholeKey(from), WholeKey(to ?? [byte.MaxValue])).Select(row => KeyValuePair.Create(row.Key[prefix.Length..], row.Value));

    public void Put(byte[] key, byte[] value) => Journal.State.Put(WholeKey(key), value);

    public void Add(byte[] key, byte[] value) => Journal.State.Add(WholeKey(key), value);

    public void Delete(byte[] key) => Journal.State.Delete(WholeKey(key));

    public void DeleteRange(byte[] from, byte[] to) => Journal.State.DeleteRange(WholeKey(from), WholeKey(to));

    public override void Publish(byte[] key, byte[] payload) => Journal.Publish(WholeKey(key), payload);

    public long CountAt(byte[] key) => Get(key) is { } count ? Cells.NumberIn(count) : 0;

    public void ChangeCount(byte[] key, int change)
    {
        var count = CountAt(key) + change;
        if (count > 0)
            Put(key, Cells.BytesOf(count));
        else
            Delete(key);
    }

    /// <summary>Lists the id although it may have no event, so that a copy of all ids cannot overlook its waiting work.</summary>
    public void RegisterId()
    {
        if (IdRecord.Of(state, Id) is not null)
            return;
        JournalMachine.AddId(Journal.State, Id);
        IdRecord.New.Save(Journal.State, Id);
        Journal.Publish(JournalMachine.News, Topics.Encode([Topics.NewIds]));
    }
}
