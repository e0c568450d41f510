using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>Names the changes that a reader wants.</summary>
/// <param name="Fingerprint">See <see cref="ChangeOutline.Fingerprint"/>.</param>
internal readonly record struct WantedChanges(UInt128 Since, UInt128 Fingerprint);

/// <summary>Answers the requests for one frozen state. It continues one scan while the pages are asked for in order.</summary>
internal sealed class FrozenPages(FrozenState state, FrozenNotes? notes)
{
    private readonly HashSet<byte[]> _deleted = new(BytesComparer.Instance);        // those that the scan has passed, and no page has yet
    private IEnumerator<KeyValuePair<byte[], byte[]>>? _pairs;
    private WantedChanges? _wanted;
    private StateCursor? _next;

    public static byte[] OutlineRequest(UInt128 cut, GroupId group, UInt128 since)
    {
        var w = FrozenStates.Request(FrozenRequest.Outline, cut);
        w.Text(group.Value);
        w.UInt128(since);
        return w.ToArray();
    }

    /// <summary>Asks for the next page before the full key <paramref name="to"/>.</summary>
    /// <param name="changes">Null for all rows.</param>
    public static byte[] PageRequest(UInt128 cut, GroupId group, StateCursor from, byte[] to, WantedChanges? changes = null)
    {
        var w = FrozenStates.Request(changes is null ? FrozenRequest.Read : FrozenRequest.ReadChanges, cut);
        w.Text(group.Value);
        w.Block(from.Key.Span);
        w.Int32(from.Offset);
        w.Block(to);
        if (changes is var (since, fingerprint))
        {
            w.UInt128(since);
            w.UInt128(fingerprint);
        }

        return w.ToArray();
    }

    /// <param name="hasChanges">True when a flag for each piece follows them, which says whether it is a deletion.</param>
    public static (StatePiece[] Pieces, StateCursor? Next) ReadPage(ReadOnlyMemory<byte> page, bool hasChanges = false)
    {
        var r = new ByteReader(page);
        var pieces = StateRange.Read(ref r);
        for (var i = 0; hasChanges && i < pieces.Length; i++)
            pieces[i] = pieces[i] with { IsDeletion = r.Bool() };
        return (pieces, r.Remaining > 0 ? new StateCursor(r.Block(), r.Int32()) : null);
    }

    /// <param name="r">The request after its group.</param>
    public Applied Answer(FrozenRequest kind, ref ByteReader r)
    {
        if (kind is FrozenRequest.Outline)
            return new Applied(Outcome.Ok, notes?.Since(r.UInt128())?.Outline.Encode(), 0, "");
        var (from, to) = (new StateCursor(r.Block(), r.Int32()), r.Block().ToArray());
        return Read(from, to, kind is FrozenRequest.ReadChanges ? new WantedChanges(r.UInt128(), r.UInt128()) : null);
    }

    public void Close()
    {
        _pairs?.Dispose();
        state.Dispose();
    }

    private Applied Read(StateCursor from, byte[] to, WantedChanges? wanted)
    {
        var (continues, pieces) = (_next?.Is(from) is true && wanted == _wanted, new List<StatePiece>());
        (_next, _wanted) = (null, wanted);       // a scan that has failed must not continue
        if (!continues)
        {
            _pairs?.Dispose();
            _pairs = (wanted is { } changes ? ChangesFrom(from, to, changes) : state.Scan(from.Key.ToArray(), to))?.GetEnumerator();
        }

        if (_pairs is null)
            return new Applied(Outcome.Failed, default, 0, "it has other notes of the changes");
        if (continues || _pairs.MoveNext())
            _next = StateRange.Take(_pairs, from, BackupFile.ChunkBytes, pieces);
        return RowLimits.WhyTooLarge(pieces, state.Names) is { } why
            ? new Applied(Outcome.TooLarge, default, 0, $"{why}; shorten or remove it")
            : new Applied(Outcome.Ok, PageOf(pieces), 0, "");
    }

    private IEnumerable<KeyValuePair<byte[], byte[]>>? ChangesFrom(StateCursor from, byte[] to, WantedChanges wanted)
    {
        _deleted.Clear();
        if (notes?.Since(wanted.Since) is not { } changes || changes.Outline.Fingerprint != wanted.Fingerprint)
            return null;
        return changes.RowsIn(new KeyRange(from.Key.ToArray(), to), needsFirstKey: from.Offset > 0).Select(row =>
        {
            if (row.Value is null)
                _deleted.Add(row.Key);
            return KeyValuePair.Create(row.Key, row.Value ?? []);
        });
    }

    private ReadOnlyMemory<byte> PageOf(List<StatePiece> pieces)
    {
        var w = new ByteWriter(BackupFile.ChunkBytes + 1024);
        StateRange.Write(w, pieces);
        foreach (var piece in _wanted is null ? [] : pieces)
            w.Bool(piece.Total == 0 && _deleted.Remove(piece.Key.ToArray()));
        if (_next is { } next)
        {
            w.Block(next.Key.Span);
            w.Int32(next.Offset);
        }

        return w.Memory;
    }
}
