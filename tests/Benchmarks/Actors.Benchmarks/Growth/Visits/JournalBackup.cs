using System.Buffers;
using System.Runtime.InteropServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Wire;

namespace Actors.Benchmarks.Growth.Visits;

internal sealed record JournalBackupOrder(int Ids, string File);

/// <summary>Runs the journal's state machine on a history in memory, and saves its rows as a backup.</summary>
/// <remarks>The values are in native memory, so that no collection copies gigabytes. The end of the process frees them.</remarks>
internal sealed class JournalBackup : ApplyContext, IStateSpace
{
    public const string Command = "journal-backup";

    private readonly JournalMachine _machine = new();
    private readonly Dictionary<byte[], (nint Address, int Length)> _rows = new(BytesComparer.Instance);
    private DateTimeOffset _time;

    public override IStateSpace State => this;

    public override long Index => 1;

    public override DateTimeOffset Timestamp => _time;

    public int Level => _machine.HighestLevel;

    /// <returns>The bytes of all keys and values.</returns>
    public static async Task<long> WriteAsync(JournalBackupOrder order, CancellationToken cancellation)
    {
        var journal = new JournalBackup();
        foreach (var events in OrderEvent.History(order.Ids).Chunk(EventLists.BlockPlaces))
        {
            cancellation.ThrowIfCancellationRequested();
            journal.Apply(events);
        }

        await using var file = File.Create(order.File);
        using var rows = journal.Scan([], null)
            .Select(row => KeyValuePair.Create<byte[], byte[]>([StateSpace.MachineSpace, .. row.Key], row.Value)).GetEnumerator();
        StateCursor? next = rows.MoveNext() ? StateCursor.Start : null;
        var info = new BackupInfo("bench", new GroupId("persistence"), MachineNames.Journal, journal.Index, DateTimeOffset.UtcNow, 0, 0, 0);
        return (await BackupFile.WriteAsync(info, NextChunk, file, cancellation)).Bytes;

        Task<IReadOnlyList<StatePiece>> NextChunk()
        {
            List<StatePiece> pieces = [];
            if (next is { } from)
                next = StateRange.Take(rows, from, BackupFile.ChunkBytes, pieces);
            return Task.FromResult<IReadOnlyList<StatePiece>>(pieces);
        }
    }

    public static ReadOnlyMemory<byte> CommandOf(OrderEvent[] events)
    {
        var command = new ByteWriter(32 << 10);
        var record = new ByteWriter();
        command.Byte((byte)JournalRequest.WriteMany);
        foreach (var next in events)
        {
            record.Truncate(0);
            new EventRecord(ContentOf(next), [next.Tag]).Write(record);
            command.Text(next.Id);
            command.Int64(next.Number);
            command.Int32(1);
            command.Block(record.Written);
        }

        return command.Memory;
    }

    public override void Publish(byte[] key, byte[] payload)
    {
        // A backup has no history for watches.
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        if (!_rows.TryGetValue(key.ToArray(), out var row))
            return null;
        var value = new byte[row.Length];
        Marshal.Copy(row.Address, value, 0, row.Length);
        return value;
    }

    public void Put(byte[] key, byte[] value)
    {
        ref var row = ref CollectionsMarshal.GetValueRefOrAddDefault(_rows, key, out _);
        row = (Marshal.ReAllocHGlobal(row.Address, value.Length), value.Length);
        Marshal.Copy(value, 0, row.Address, value.Length);
    }

    public void Delete(byte[] key) => _rows.Remove(key);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(byte[] from, byte[]? to) => _rows.Keys
        .Order(BytesComparer.Instance)
        .SkipWhile(key => BytesComparer.Instance.Compare(key, from) < 0)
        .TakeWhile(key => to is null || BytesComparer.Instance.Compare(key, to) < 0)
        .Select(key => KeyValuePair.Create(key, Get(key)!));

    /// <summary>The bytes that <see cref="PayloadCodec"/> makes of an event.</summary>
    private static Content ContentOf(OrderEvent next)
    {
        var content = new ByteWriter(320);
        content.Int64(next.Time.Ticks);
        content.Text(next.Writer);
        content.Text("");
        content.Int32(OrderEvent.Serializer);
        content.Text("");
        content.Raw(next.Json);
        return new Content(0, 0, content.Memory);
    }

    private void Apply(OrderEvent[] events)
    {
        _time = events[^1].Time;
        _machine.Apply(CommandOf(events).Span, this, new ArrayBufferWriter<byte>());
    }
}
