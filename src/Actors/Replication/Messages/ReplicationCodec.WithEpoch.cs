using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The layout of each <see cref="ReplicaMessage"/>: entries, votes, reads along a chain, and state transfer.</summary>
internal static partial class ReplicationCodec
{
    private static void WriteWithEpoch(ByteWriter w, ReplicaMessage message)
    {
        w.Int64(message.Epoch.Value);
        Fields.WriteId(w, message.From);
        switch (message)
        {
            case Append m:
                Fields.WriteId(w, m.To);
                w.Int64(m.Number);
                Fields.WritePosition(w, m.Previous);
                w.UInt128(m.PreviousHash);
                w.Int64(m.Commit);
                w.Int64(m.Promise.Ticks);
                w.Int32(m.Entries.Count);
                foreach (var entry in m.Entries)
                    w.Block(entry.Frame.Span);
                w.Int64(m.IdleRun);
                Tracing.Write(w, m.Traces);
                w.Int64(m.Floor);
                WriteCallers(w, m.Callers);
                w.Int64(m.Applied);
                m.Part?.Write(w);
                break;
            case PartsHeld m:
                w.Int64(m.Number);
                w.Int64(m.Index);
                w.Bool(m.IsWhole);
                w.Block(m.Bitmap.Span);
                break;
            case Appended m:
                w.Int64(m.Number);
                w.Int64(m.Durable);
                w.Int64(m.Commit);
                w.Byte((byte)m.LevelKnown.Group);
                break;
            case PassReads m:
                Fields.WriteId(w, m.To);
                w.Int64(m.Batch);
                w.Int64(m.Floor);
                WriteCallers(w, m.Items.Select(i => new Caller(i.ReplyTo, i.Sequence)).ToList());
                foreach (var item in m.Items)
                    w.Block(item.Query.Span);
                break;
            case ReadsPassed m:
                w.Int64(m.Batch);
                break;
            case AskVersion m:
                w.Int64(m.Number);
                break;
            case CommittedVersion m:
                w.Int64(m.Number);
                w.Int64(m.Commit);
                break;
            case LendState m:
                Fields.WriteId(w, m.To);
                Fields.WriteId(w, m.Learner);
                w.Int64(m.AtLeast);
                break;
            case ViewChanged m:
                m.Record.Write(w);
                break;
            case Mismatch m:
                w.Int64(m.Number);
                Fields.WritePosition(w, m.Last);
                break;
            case RequestVote m:
                w.Bool(m.Pre);
                w.Bool(m.HandOver);
                Fields.WritePosition(w, m.Last);
                break;
            case Vote m:
                w.Bool(m.Pre);
                w.Bool(m.Granted);
                Fields.WritePosition(w, m.HeardOf);
                break;
            case Stale or Awake or Busy:
                break;
            case NotMember m:
                Fields.WriteId(w, m.Removed);
                Fields.WritePosition(w, m.View);
                break;
            case TakeOver m:
                Fields.WriteId(w, m.To);
                break;
            case StateOffer m:
                Fields.WriteId(w, m.To);
                Fields.WritePosition(w, m.Position);
                w.Block(m.Genesis.Span);
                if (m.Level > GroupLevel.First)
                    w.Byte((byte)m.Level);
                break;
            case FetchState m:
                Fields.WritePosition(w, m.Position);
                Cursor(w, m.At);
                w.Bool(m.Held is not null);
                if (m.Held is { } held)
                {
                    w.Block(held.End);
                    w.UInt128(held.Hash);
                }

                break;
            case StateChunk m:
                WriteChunk(w, m);
                break;
            default:
                throw NoCodec(message);
        }

        if (message.Losses is { } losses)
            Fields.WriteLosses(w, losses);
        if (message is Appended { Losses: not null, LevelKnown.Machine: var level } && (level > GroupLevel.First || message.ModeSince > Epoch.Zero || HasPromise(message)))
            w.Byte((byte)level);
    }

    private static bool HasEpoch(string manifest)
        => manifest is "A" or "a" or "m" or "V" or "v" or "s" or "w" or "n" or "t" or "o" or "O" or "f" or "c" or "k" or "K" or "E" or "e" or "l" or "W"
            or "I" or "i" or "B" or "C" or "x";

    private static ReplicaMessage ReadWithEpoch(string manifest, GroupId group, ref ByteReader r)
    {
        var epoch = new Epoch(r.Int64());
        var from = Fields.ReadId(ref r);
        ReplicaMessage message = manifest switch
        {
            "A" => ReadAppend(ref r, group, epoch, from, hasPart: false),
            "I" => ReadAppend(ref r, group, epoch, from, hasPart: true),
            "i" => new PartsHeld(group, epoch, from, r.Int64(), r.Int64(), r.Bool(), r.Block()),
            "a" => new Appended(group, epoch, from, r.Int64(), r.Int64()) { Commit = r.Int64(), LevelKnown = KnownLevels.First with { Group = r.Remaining > 0 ? r.Byte() : GroupLevel.First } },
            "m" => new Mismatch(group, epoch, from, r.Int64(), CheckedPosition(ref r)),
            "V" => new RequestVote(group, epoch, from, r.Bool(), r.Bool(), CheckedPosition(ref r)),
            "v" => new Vote(group, epoch, from, r.Bool(), r.Bool()) { HeardOf = CheckedPosition(ref r) },
            "s" => new Stale(group, epoch, from),
            "B" => new Busy(group, epoch, from),
            "w" => new Awake(group, epoch, from),
            "n" => new NotMember(group, epoch, from, Fields.ReadId(ref r), CheckedPosition(ref r)),
            "l" => new LendState(group, epoch, from, Fields.ReadId(ref r), Fields.ReadId(ref r), r.Int64()),
            "k" => ReadPassReads(ref r, group, epoch, from),
            "K" => new ReadsPassed(group, epoch, from, r.Int64()),
            "E" => new AskVersion(group, epoch, from, r.Int64()),
            "e" => new CommittedVersion(group, epoch, from, r.Int64(), r.Int64()),
            "W" => new ViewChanged(group, epoch, from, GroupRecord.Read(ref r)),
            "o" => new StateOffer(group, epoch, from, Fields.ReadId(ref r), CheckedPosition(ref r), r.Block()),
            "O" => new StateOffer(group, epoch, from, Fields.ReadId(ref r), CheckedPosition(ref r), r.Block()) { Level = r.Byte() },
            "f" => new FetchState(group, epoch, from, CheckedPosition(ref r), Cursor(ref r), r.Bool() ? new HeldRange(r.Block().ToArray(), r.UInt128()) : null),
            "c" => ReadChunk(ref r, group, epoch, from, isCompressed: false),
            "x" => new SharedPrefixes(r.Int32(), r.Int32()).AddTo(ReadChunk(ref r, group, epoch, from, isCompressed: false)),
            "C" => ReadChunk(ref r, group, epoch, from, isCompressed: true),
            _ => new TakeOver(group, epoch, from, Fields.ReadId(ref r)),
        };
        var losses = r.Remaining > 0 ? Fields.ReadLosses(ref r) : null;
        if (r.Remaining > 0 && message is Appended appended)
            message = appended with { LevelKnown = appended.LevelKnown with { Machine = r.Byte() } };
        return losses is [] ? message : message with { Losses = losses };
    }

    private static Append ReadAppend(ref ByteReader r, GroupId group, Epoch epoch, MemberId from, bool hasPart)
    {
        var to = Fields.ReadId(ref r);
        var number = r.Int64();
        var previous = CheckedPosition(ref r);
        var previousHash = r.UInt128();
        var commit = r.Int64();
        var promise = new TimeSpan(r.Int64());
        if (promise < TimeSpan.Zero || promise > GroupSettings.LongestPromise)
            throw new MalformedException($"a message asks for a promise of {promise.TotalMilliseconds} ms");
        var entries = ByteReader.Array(ref r, 4 + LogEntry.HeaderBytes, (ref ByteReader r) => LogEntry.FromFrame(r.Block()));
        var append = new Append(group, epoch, from, to, number, previous, previousHash, commit, promise, entries) { IdleRun = r.Int64(), Traces = Tracing.Read(ref r), Floor = r.Int64() };
        var callers = ReadCallers(ref r);
        if (hasPart && entries.Length > 0)
            throw new MalformedException($"a part of an entry comes with {entries.Length} whole entries");
        if (callers.Length > 0 && callers.Length != (hasPart ? 1 : entries.Length))
            throw new MalformedException($"{callers.Length} callers come with {entries.Length} entries");
        return append with { Callers = callers, Applied = r.Int64(), Part = hasPart ? EntryPart.Read(ref r) : null };
    }

    private static void WriteChunk(ByteWriter w, StateChunk m)
    {
        if (SharedPrefixes.Of(m) is { } shared)
        {
            w.Int32(shared.At);
            w.Int32(shared.Next);
            m = shared.RemoveFrom(m);
        }

        Fields.WriteId(w, m.To);
        Fields.WritePosition(w, m.Position);
        w.Int32(m.Left);
        Cursor(w, m.At);
        w.Bool(m.Next is not null);
        if (m.Next is { } next)
            Cursor(w, next);
        w.Bool(m.SameAs is not null);
        if (m.SameAs is { } same)
            w.UInt128(same);
        if (m.Compressed is { } compressed)
            compressed.Write(w);
        else
            StateRange.Write(w, m.Pieces);
        w.UInt128(m.Checksum);
    }

    private static StateChunk ReadChunk(ref ByteReader r, GroupId group, Epoch epoch, MemberId from, bool isCompressed)
    {
        var (to, position, left, at) = (Fields.ReadId(ref r), CheckedPosition(ref r), r.Int32(), Cursor(ref r));
        StateCursor? next = r.Bool() ? Cursor(ref r) : null;
        UInt128? sameAs = r.Bool() ? r.UInt128() : null;
        var compressed = isCompressed ? CompressedPieces.Read(ref r) : null;
        var pieces = compressed?.Decompress() ?? StateRange.Read(ref r);
        return new StateChunk(group, epoch, from, to, position, left, at, next, sameAs, pieces, r.UInt128()) { Compressed = compressed };
    }

    private static PassReads ReadPassReads(ref ByteReader r, GroupId group, Epoch epoch, MemberId from)
    {
        var (to, batch, floor) = (Fields.ReadId(ref r), r.Int64(), r.Int64());
        var callers = ReadCallers(ref r);
        var items = new CallerRead[callers.Length];
        for (var i = 0; i < items.Length; i++)
            items[i] = new CallerRead(callers[i].ReplyTo, callers[i].Sequence, r.Block());
        return new PassReads(group, epoch, from, to, batch, floor, items);
    }

    // A few clients send most requests, so each address is written once, before its first request.
    private static void WriteCallers(ByteWriter w, IReadOnlyList<Caller> callers)
    {
        w.Int32(callers.Count);
        var addresses = new Dictionary<string, int>();
        foreach (var caller in callers)
        {
            var address = caller.ReplyTo ?? "";
            var isKnown = addresses.TryGetValue(address, out var number);
            if (!isKnown)
                addresses.Add(address, number = addresses.Count);
            w.Int32(number);
            if (!isKnown)
                w.Text(address);
            w.Int64(caller.Sequence);
        }
    }

    private static Caller[] ReadCallers(ref ByteReader r)
    {
        var callers = new Caller[r.Count(4 + 8)];
        var addresses = new List<string>();
        for (var i = 0; i < callers.Length; i++)
        {
            var number = r.Int32();
            if (number < 0 || number > addresses.Count)
                throw new MalformedException($"a caller has address {number} of {addresses.Count}");
            if (number == addresses.Count)
                addresses.Add(r.Text());
            callers[i] = new Caller(addresses[number], r.Int64());
        }

        return callers;
    }

    private static void Cursor(ByteWriter w, StateCursor cursor)
    {
        w.Block(cursor.Key.Span);
        w.Int32(cursor.Offset);
    }

    private static StateCursor Cursor(ref ByteReader r)
    {
        var cursor = new StateCursor(r.Block(), r.Int32());
        return cursor.Offset >= 0 ? cursor : throw new MalformedException($"a message names the byte {cursor.Offset} of a value");
    }
}
