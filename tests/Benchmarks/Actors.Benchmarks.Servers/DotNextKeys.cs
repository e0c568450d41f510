using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Actors.Benchmarks.Servers;

/// <summary>Keys and values in memory, as a state machine of DotNext.</summary>
internal sealed class DotNextKeys(string folder) : SimpleStateMachine(new DirectoryInfo(folder))
{
    /// <summary>A snapshot holds up all writes, so one is taken only when it frees this much of the log.</summary>
    private const long SnapshotAfterBytes = 1L << 30;
    private const int BlockBytes = 1 << 20;

    private readonly Dictionary<string, byte[]> _values = [];
    private readonly Lock _gate = new();
    private long _replacedBytes;

    public byte[]? Get(ReadOnlySequence<byte> key)
    {
        lock (_gate)
            return _values.GetValueOrDefault(Encoding.Latin1.GetString(key));
    }

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        if (!entry.IsConfiguration && entry.TryGetPayload(out var puts))
            Put(puts);
        return new(_replacedBytes >= SnapshotAfterBytes);
    }

    protected override async ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
    {
        _replacedBytes = 0;
        var block = new ArrayBufferWriter<byte>();
        foreach (var (key, value) in _values)
        {
            Frame.Write(block, Encoding.Latin1.GetBytes(key), value);
            if (block.WrittenCount < BlockBytes)
                continue;
            await writer.Invoke(block.WrittenMemory, token);
            block.ResetWrittenCount();
        }

        await writer.Invoke(block.WrittenMemory, token);
    }

    /// <summary>No key is ever deleted, so a snapshot replaces all earlier values.</summary>
    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
    {
        var file = PipeReader.Create(snapshotFile.OpenRead(), new StreamPipeReaderOptions(bufferSize: BlockBytes));
        while (await file.ReadAsync(token) is { IsCompleted: false, Buffer: var bytes })
            file.AdvanceTo(Put(bytes), bytes.End);
        await file.CompleteAsync();
        _replacedBytes = 0;
    }

    /// <summary>Returns the end of the last complete frame.</summary>
    private SequencePosition Put(ReadOnlySequence<byte> frames)
    {
        lock (_gate)
        {
            while (Frame.TryTake(ref frames, out var key, out var value))
            {
                var count = _values.Count;
                _values[Encoding.Latin1.GetString(key)] = value.ToArray();
                if (_values.Count == count)
                    _replacedBytes += value.Length;
            }
        }

        return frames.Start;
    }
}
