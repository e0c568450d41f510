using System.Text;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>The parcels that wait for the handlers of one entity, in the order of their arrival.</summary>
internal readonly struct Inbox(EntitySpace space)
{
    private static readonly byte[] HeadKey = EntitySpace.Key(EntityRow.Inbox);

    public bool IsEmpty => ReadHead().Count == 0;

    public static byte[] KeyOf(long number) => EntitySpace.Key(EntityRow.Parcel, Cells.BytesOf(number));

    public static bool IsParcel(ReadOnlySpan<byte> key) => key is [(byte)EntityRow.Parcel, ..];

    public long CountFrom(EntityAddress sender) => space.CountAt(ArrivedKey(sender));

    public IEnumerable<KeyValuePair<byte[], byte[]>> After(long number) => ReadHead() is { Count: > 0 } head
        ? space.Scan(KeyOf(Math.Max(number, head.EmptyUpTo) + 1), KeyOf(head.Last + 1))
        : [];

    public void Append(Parcel parcel, StoredTrace trace)
    {
        var head = ReadHead();
        var key = KeyOf(head.Last + 1);
        if (head.Last == 0)
            space.RegisterId();
        Save(head with { Count = head.Count + 1, Last = head.Last + 1 });
        space.Add(key, new WaitingRow(BacklogList.Messages, space.WallTime, parcel.Encode()) { Trace = trace }.Encode());
        if (parcel.Kind is ParcelKind.Timer)
            AddFired(parcel.Text, key);
        else if (parcel.Kind is ParcelKind.Message)
            space.ChangeCount(ArrivedKey(parcel.From), 1);
        Announce(parcel);
    }

    public void Announce(Parcel parcel) =>
        DueList.Add(space, DueKind.Inbox, parcel.To == EntityAddress.None ? EntityHead.In(space).Address : parcel.To);

    public Parcel Remove(byte[] key)
    {
        var head = ReadHead();
        var parcel = RequireParcel(key, head);
        space.Delete(key);
        ParcelMarks.Remove(space, key);
        if (parcel.Kind is ParcelKind.Timer)
            space.Delete(FiredKey(parcel.Text));
        else if (parcel.Kind is ParcelKind.Message)
            space.ChangeCount(ArrivedKey(parcel.From), -1);

        var isLast = head.Count == 1;
        Save(head with { Count = head.Count - 1, EmptyUpTo = isLast ? head.Last : head.EmptyUpTo });
        if (isLast)
            DueList.Remove(space, DueKind.Inbox);
        return parcel;
    }

    /// <summary>Removes a timer that has fired, if its handler has not run.</summary>
    public void RemoveTimer(string name)
    {
        if (space.Get(FiredKey(name)) is { } key)
            Remove(key);
    }

    private static byte[] FiredKey(string timer) => EntitySpace.Key(EntityRow.Fired, Encoding.UTF8.GetBytes(timer));

    private static byte[] ArrivedKey(EntityAddress sender) => EntitySpace.Key(EntityRow.Arrived, sender.Key);

    private void AddFired(string timer, byte[] key)
    {
        InvariantViolation.Require(space.Get(FiredKey(timer)) is null, "a timer has fired while one with its name is in the inbox");
        space.Add(FiredKey(timer), key);
    }

    /// <summary>Reads a parcel, which all other rows of the inbox must account for.</summary>
    private Parcel RequireParcel(byte[] key, Head head)
    {
        var number = JournalKeys.NumberOf(key);
        var row = WaitingRow.In(space, key);
        InvariantViolation.Require(row is not null, $"parcel {number} leaves an inbox that does not have it");
        InvariantViolation.Require(head.MayHave(number), $"parcel {number} is outside of its inbox, which has {head}");
        InvariantViolation.Require(DueList.Has(space, DueKind.Inbox), $"parcel {number} is in an inbox that is not due");

        var parcel = Parcel.Decode(row.Command);
        if (parcel.Kind is ParcelKind.Timer)
            InvariantViolation.Require(key.SequenceEqual(space.Get(FiredKey(parcel.Text))), $"parcel {number} is not its timer's last one");
        else if (parcel.Kind is ParcelKind.Message)
            InvariantViolation.Require(CountFrom(parcel.From) > 0, $"parcel {number} is not counted for its sender");
        return parcel;
    }

    private Head ReadHead()
    {
        if (space.Get(HeadKey) is not { } row)
            return default;
        var reader = new ByteReader(row);
        return new Head(reader.Int64(), reader.Int64(), reader.Int64());
    }

    private void Save(Head head)
    {
        InvariantViolation.Require(head.Count >= 0 && head.Count <= head.Last - head.EmptyUpTo, $"an inbox cannot have {head}");
        var writer = new ByteWriter(24);
        writer.Int64(head.Count);
        writer.Int64(head.Last);
        writer.Int64(head.EmptyUpTo);
        space.Put(HeadKey, writer.ToArray());
    }

    /// <param name="Last">The row stays when the inbox is empty, so that no number is used twice.</param>
    /// <param name="EmptyUpTo">It spares a scan the store's marks of deleted rows.</param>
    private readonly record struct Head(long Count, long Last, long EmptyUpTo)
    {
        public bool MayHave(long number) => Count > 0 && number > EmptyUpTo && number <= Last;
    }
}
