using Actors.Replication;
using Actors.Storage;

namespace Actors.Sharding;

/// <summary>The keys of a range that have changed since a revision. They are kept in memory only. A copy that needs forgotten notes begins again.</summary>
/// <param name="range">The range that is handed over.</param>
/// <param name="completeAfter">The revision at which the notes begin.</param>
/// <param name="mostBytes">When the notes take more memory, the oldest notes are forgotten.</param>
internal sealed class ChangeNotes(PlaceRange range, long completeAfter, long mostBytes)
{
    /// <summary>The usual limit. It is enough for about 700,000 short keys.</summary>
    public const long MostBytes = 128 << 20;

    private const int BytesPerNote = 160;       // without the key
    private const int MaxRangeRows = 20_000;
    private const int MaxRangeBytes = 32 << 20;

    private readonly SortedSet<Note> _notes = new(Comparer<Note>.Create((a, b) => BytesComparer.Instance.Compare(a.Key, b.Key)));
    private readonly LinkedList<Note> _byAge = [];      // the oldest change first
    private long _bytes;

    /// <summary>All changes after this revision are noted.</summary>
    public long CompleteAfter { get; private set; } = completeAfter;

    public void Add(byte[] key, long revision)
    {
        if (!range.Contains(key))
            return;
        var note = new Note(key);
        if (_notes.TryGetValue(note, out var known))
        {
            note = known;
            _byAge.Remove(note.Age);
        }
        else
        {
            _notes.Add(note);
            _bytes += key.Length + BytesPerNote;
        }

        note.Revision = revision;
        _byAge.AddLast(note.Age);
        while (_bytes > mostBytes)
            Forget(_byAge.First!.Value);
    }

    /// <summary>Notes rows of one shard key before their deletion. If they are too many to read now, the copy must begin again.</summary>
    public void AddRange(byte[] from, byte[] to, IStateReader state, long revision)
    {
        if (!range.Contains(from))
            return;
        if (KeyRange.KeysOfFew(state.Scan(from, to), MaxRangeRows, MaxRangeBytes) is { } keys)
            keys.ForEach(key => Add(key, revision));
        else
            CompleteAfter = revision;
    }

    /// <summary>The keys that have changed after <paramref name="revision"/>, in order, beginning with <paramref name="from"/>.</summary>
    public IEnumerable<byte[]> After(long revision, byte[] from)
    {
        var first = new Note(from);
        return _notes.Max is { } last && BytesComparer.Instance.Compare(from, last.Key) <= 0
            ? _notes.GetViewBetween(first, last).Where(note => note.Revision > revision).Select(note => note.Key)
            : [];
    }

    private void Forget(Note note)
    {
        _notes.Remove(note);
        _byAge.Remove(note.Age);
        _bytes -= note.Key.Length + BytesPerNote;
        CompleteAfter = Math.Max(CompleteAfter, note.Revision);
    }

    private sealed class Note(byte[] key)
    {
        public byte[] Key => key;

        public long Revision { get; set; }

        public LinkedListNode<Note> Age => field ??= new(this);
    }
}
