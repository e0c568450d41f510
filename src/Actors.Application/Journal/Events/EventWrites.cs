using System.Runtime.InteropServices;
using System.Text;
using Actors.Persistence.Import;
using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence;

/// <summary>Applies the writes of one command. The rows that they share are stored once.</summary>
internal sealed class EventWrites
{
    private readonly ApplyContext _context;
    private readonly IStateSpace _state;
    private readonly HashSet<int> _topics = [];
    private readonly Dictionary<string, long> _bits = [];       // by tag, of the new events in the open block
    private readonly ByteWriter _block = new();
    private readonly long _before;
    private readonly long _now;
    private readonly bool _hadBlocks;
    private long _place;
    private int _accepted;

    public EventWrites(ApplyContext context)
    {
        (_context, _state) = (context, context.State);
        _now = context.Timestamp.ToUnixTimeSeconds();
        _before = ImportCommand.CountersUnlessImporting(_state).Events;

        // The last block is usually in memory. The row that says where the blocks begin never changes, so it is on the disk.
        _hadBlocks = _state.Get(JournalKeys.Block(_before / EventLists.BlockPlaces)) is not null
            || EventLists.BlocksFrom(_state) is not null;

        // The places that follow those of a backup may have been used.
        var isRestored = _state.Level >= JournalMachine.SecondLevel && context.Index >= JournalMachine.RestoredFrom;
        _place = isRestored ? Math.Max(_before, context.Index - 1) : _before;
    }

    /// <summary>A restore may bring blocks into a new group before that has reached the level.</summary>
    private bool SharesRows => _hadBlocks || _state.Level >= JournalMachine.ThirdLevel;

    /// <summary>For each write, the answer says whether its events were stored, and the highest number of its id.</summary>
    public static void Apply(ref ByteReader reader, ApplyContext context, ByteWriter answer, bool hasMany)
    {
        if (hasMany && context.State.Level < JournalMachine.ThirdLevel)      // replies are replicated state: the words of earlier versions
            throw new CommandRejectedException($"{(byte)JournalRequest.WriteMany} is not a command of this version");
        var writes = new EventWrites(context);
        var indexes = new IndexedCommits(context);
        do
            writes.Write(ref reader, answer, indexes);
        while (hasMany && reader.Remaining > 0);
        writes.End();
        indexes.End();
    }

    /// <summary>Stores events if they follow the present ones.</summary>
    private void Write(ref ByteReader reader, ByteWriter answer, IndexedCommits indexes)
    {
        var id = reader.Block().Span;
        var (number, known) = (reader.Int64(), IdRecord.Of(_state, id));
        var record = known ?? IdRecord.New;

        // If a snapshot is ahead of the events, the actor continues after the snapshot.
        var follows = number == record.Highest + 1
            || (number > record.Highest && _state.Get(JournalKeys.Snapshot(id, number - 1)) is not null);
        answer.Bool(follows);
        if (!follows)
        {
            answer.Int64(record.Highest);
            if (_state.Level >= JournalMachine.SecondLevel)
                DropParts(ref reader);
            return;
        }

        answer.Int64(Append(id, known, number, ref reader));
        indexes.MarkStale(id);
    }

    /// <summary>Stores events from a number on, and returns the last number.</summary>
    public long Append(ReadOnlySpan<byte> id, IdRecord? known, long number, ref ByteReader reader)
    {
        var record = known ?? IdRecord.New;
        _accepted++;
        _topics.Add(Topics.AllEvents);
        _topics.Add(Topics.OfId(id));
        if (known is null)
        {
            JournalMachine.AddId(_state, id);
            _topics.Add(Topics.NewIds);
        }

        var count = reader.Int32();
        var usesRuns = UsesRuns(record, count);
        record = record.ContinuedAt(number);
        for (var left = count; left > 0; left--)
            Add(id, number++, reader.Block(), usesRuns);
        (record with { Highest = number - 1, WrittenAt = _now }).Save(_state, id);
        return number - 1;
    }

    /// <summary>A run saves work only if it fills while it is in memory. Otherwise each event would read it and store it again.</summary>
    private bool UsesRuns(IdRecord record, int events)
    {
        if (_state.Level < JournalMachine.FifthLevel)
            return SharesRows;
        var isBusy = _now - record.WrittenAt is 0 or 1;
        return isBusy || events >= EventRows.RunEvents;
    }

    private void Add(ReadOnlySpan<byte> id, long number, ReadOnlyMemory<byte> record, bool usesRuns)
    {
        if ((_place + 1) % EventLists.BlockPlaces == 0)
            SaveBlock();
        EventRows.Add(_state, id, number, ++_place, record.Span, usesRuns);
        if (SharesRows)
        {
            EventLists.WriteToBlock(_block, _place, number, id);
            List("");
        }
        else
        {
            _state.Put(JournalKeys.Place(_place), [.. EventLists.RowOf(number), .. id]);
        }

        var fields = new ByteReader(record);
        var stored = EventRecord.Read(ref fields);
        Uploads.Keep(_state, stored.Content);
        for (var i = 0; i < stored.Tags.Count; i++)
        {
            List(stored.Tags[i]);
            _topics.Add(Topics.OfTag(stored.Tags[i]));
        }
    }

    private void List(string tag)
    {
        if (SharesRows)
            CollectionsMarshal.GetValueRefOrAddDefault(_bits, tag, out _) |= EventLists.BitOf(_place);
        else
            _state.Put(JournalKeys.Tag(Encoding.UTF8.GetBytes(tag), _place), []);
    }

    private void SaveBlock()
    {
        if (_block.Length == 0)
            return;
        var block = _place / EventLists.BlockPlaces;
        _state.Put(JournalKeys.Block(block), [.. Earlier(JournalKeys.Block(block)) ?? [], .. _block.Written]);
        foreach (var (tag, bits) in _bits)
        {
            var key = JournalKeys.Bitmap(Encoding.UTF8.GetBytes(tag), block);
            _state.Put(key, EventLists.RowOf(EventLists.BitsOf(Earlier(key)) | bits));
        }

        _bits.Clear();
        _block.Truncate(0);

        byte[]? Earlier(byte[] key) => block == _before / EventLists.BlockPlaces ? _state.Get(key) : null;
    }

    /// <summary>Removes the parts of refused events. No deletion would ever reach them.</summary>
    public void DropParts(ref ByteReader events)
    {
        for (var left = events.Int32(); left > 0; left--)
        {
            var fields = new ByteReader(events.Block());
            Uploads.Drop(_state, Content.Read(ref fields).Upload);
        }
    }

    public void End()
    {
        if (_accepted == 0)
            return;
        SaveBlock();
        if (SharesRows && !_hadBlocks)
            _state.Put(JournalKeys.BlocksFrom, EventLists.RowOf(_before + 1));
        (JournalCounters.Of(_state) with { Events = _place }).Save(_state);
        _context.Publish(JournalMachine.News, Topics.Encode(_topics, _accepted));
    }
}
