using System.IO.Hashing;
using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>An operator's request for one page of a list.</summary>
/// <param name="Step"><see cref="StepKind.Run"/>, <see cref="StepKind.Drop"/> or <see cref="StepKind.Recall"/>; null only shows.</param>
/// <param name="Id">Empty for all items.</param>
/// <param name="From">Empty for the first page.</param>
internal sealed record BacklogReview(BacklogList List, StepKind? Step, string Id, byte[] From)
{
    /// <summary>A target that begins with this has the persistence id of one entity after it. No name has this character.</summary>
    public const char OfEntity = '=';

    /// <summary>An earlier program refuses a step with this flag. It would overlook the target, and drop the whole list.</summary>
    private const byte HasTarget = 128;

    /// <summary>Chooses the messages to this group or keyspace; null for all items.</summary>
    public string? Target { get; init; }

    public static string IdOf(byte[] key) => Convert.ToHexStringLower(XxHash3.Hash(key));

    public static BacklogReview Decode(ReadOnlyMemory<byte> bytes, int level)
    {
        var r = new ByteReader(bytes);
        var (list, code) = ((BacklogList)r.Byte(), r.Byte());
        var step = (StepKind)(code & ~HasTarget);
        var isKnown = level >= GroupLevel.EffectHandlers
            ? list <= InnerLists.Failing && step is 0 or StepKind.Run or StepKind.Drop or StepKind.Recall
            : list <= BacklogList.Parked && (StepKind)code is 0 or StepKind.Run or StepKind.Drop;
        return isKnown
            ? new(list, step is 0 ? null : step, r.Text(), r.Block().ToArray()) { Target = code >= HasTarget ? r.Text() : null }
            : throw new MalformedException("the review of the backlog is unknown");
    }

    public byte[] Encode()
    {
        var w = new ByteWriter();
        w.Byte((byte)List);
        w.Byte((byte)((int)(Step ?? 0) | (Target is null ? 0 : HasTarget)));
        w.Text(Id);
        w.Block(From);
        if (Target is not null)
            w.Text(Target);
        return w.ToArray();
    }
}

/// <summary>The answer to a <see cref="BacklogReview"/>.</summary>
/// <param name="Changed">The number of steps that have succeeded.</param>
/// <param name="Refusal">The reason of a step that has not; usually empty.</param>
/// <param name="Next">Empty after the last page.</param>
internal sealed record BacklogPage(int Changed, string Refusal, byte[] Next, IReadOnlyList<BacklogItem> Items)
{
    public static DateTimeOffset? TimeOf(long time) => time > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null;

    public static BacklogPage Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new(r.Int32(), r.Text(), r.Block().ToArray(), ByteReader.Array(ref r, 16, ReadItem));

        static BacklogItem ReadItem(ref ByteReader r) => new(r.Text(), TimeOf(r.Int64()), r.Text());
    }

    public void Write(ByteWriter w)
    {
        w.Int32(Changed);
        w.Text(Refusal);
        w.Block(Next);
        w.Int32(Items.Count);
        foreach (var item in Items)
        {
            w.Text(item.Id);
            w.Int64(item.Time?.ToUnixTimeMilliseconds() ?? 0);
            w.Text(item.Text);
        }
    }
}
