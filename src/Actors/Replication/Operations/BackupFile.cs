using System.Buffers.Binary;
using System.IO.Hashing;
using Actors.Membership;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The description of a backup.</summary>
/// <param name="Cluster">The cluster that the backup comes from.</param>
/// <param name="Group">The group in that cluster.</param>
/// <param name="StateMachine">The type of the group's state machine. No other state machine can read the state.</param>
/// <param name="Index">The index of the state. The backup contains every write that was answered up to this index, and no later one.</param>
/// <param name="Time">The time of the backup, by the clock of the node that made it.</param>
/// <param name="Chunks">The number of chunks. A chunk has at most 48 kB, unless a single key is longer.</param>
/// <param name="Keys">The number of keys of the state machine.</param>
/// <param name="Bytes">The size of the state machine's keys and values.</param>
public sealed record BackupInfo(string Cluster, GroupId Group, string StateMachine, long Index, DateTimeOffset Time, long Chunks, long Keys, long Bytes);

/// <summary>A backup as a stream of bytes, written and read once from beginning to end.</summary>
/// <remarks>
/// <para>
/// The file begins with a line of 17 bytes that names the format. Frames follow, little-endian: length (4 bytes), that many bytes, checksum (16 bytes). The first byte of a
/// frame is its type: <c>H</c> for the description of the group, <c>C</c> for a chunk of the state, <c>E</c> for the end with the counts.
/// </para>
/// <para>
/// A checksum covers its frame, and uses the checksum before it as seed. So an altered, cut, missing or moved part is found at the frame where it begins. The
/// last checksum covers the whole backup, and is its id. It guards against damage and mistakes, not against an adversary.
/// </para>
/// </remarks>
internal static class BackupFile
{
    /// <summary>The size of a chunk. With its key and the header of its log entry it fits one message between nodes.</summary>
    internal const int ChunkBytes = GroupSettings.MaxBatchBytes;

    private const int MaxFrameBytes = 256 << 10;
    private static readonly byte[] Title = "actors backup, 1\n"u8.ToArray();

    /// <summary>Reads and checks a whole backup, and returns its description.</summary>
    /// <param name="from">The stream, which is read from its present position to its end.</param>
    /// <param name="cancellation">Stops the check.</param>
    /// <exception cref="InvalidDataException">The stream is no backup, or the backup is cut, altered or of another format. The message is one line that says where.</exception>
    public static async Task<BackupInfo> CheckAsync(Stream from, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(from);
        return (await ReadAsync(from, null, cancellation).ConfigureAwait(false)).Info;
    }

    /// <summary>Writes <paramref name="state"/> to <paramref name="to"/>.</summary>
    /// <param name="info">The description of the backup. The counts are filled in.</param>
    /// <param name="state">The state at <see cref="BackupInfo.Index"/>.</param>
    /// <param name="to">The stream, which is only written.</param>
    /// <param name="cancellation">Stops the backup. The part that was written by then is no backup.</param>
    /// <exception cref="OperationFailedException">The state has a value that no restore would accept.</exception>
    internal static async Task<BackupInfo> WriteAsync(BackupInfo info, FrozenState state, Stream to, CancellationToken cancellation)
    {
        using var pairs = state.Scan([StateSpace.MachineSpace], [StateSpace.MachineSpace + 1]).GetEnumerator();
        StateCursor? at = pairs.MoveNext() ? StateCursor.Start : null;
        return await WriteAsync(info, NextChunk, to, cancellation).ConfigureAwait(false);

        Task<IReadOnlyList<StatePiece>> NextChunk()
        {
            List<StatePiece> pieces = [];
            if (at is { } from)
                at = StateRange.Take(pairs, from, ChunkBytes, pieces);
            if (RowLimits.WhyTooLarge(pieces, state.Names) is { } why)
                throw GroupOperator.Refused($"group '{info.Group}' cannot be saved: {why}; shorten or remove it");
            return Task.FromResult<IReadOnlyList<StatePiece>>(pieces);
        }
    }

    /// <summary>Writes the chunks that <paramref name="next"/> returns, up to the first empty one.</summary>
    internal static async Task<BackupInfo> WriteAsync(
        BackupInfo info, Func<Task<IReadOnlyList<StatePiece>>> next, Stream to, CancellationToken cancellation)
    {
        await to.WriteAsync(Title, cancellation).ConfigureAwait(false);
        UInt128 checksum = 0;
        await WriteFrameAsync(Header(info)).ConfigureAwait(false);
        while (await next().ConfigureAwait(false) is { Count: > 0 } pieces)
        {
            var values = pieces.Where(piece => piece.EndsValue).ToList();
            var bytes = values.Sum(piece => piece.Key.Length - 1L + piece.Total);
            info = info with { Chunks = info.Chunks + 1, Keys = info.Keys + values.Count, Bytes = info.Bytes + bytes };
            await WriteFrameAsync(Frame('C', w => StateRange.Write(w, pieces))).ConfigureAwait(false);
        }

        await WriteFrameAsync(Frame('E', w =>
        {
            w.Int64(info.Chunks);
            w.Int64(info.Keys);
            w.Int64(info.Bytes);
        })).ConfigureAwait(false);
        return info;

        async Task WriteFrameAsync(ReadOnlyMemory<byte> content)
        {
            checksum = Next(checksum, content.Span);
            var frame = new ByteWriter(content.Length + 20);
            frame.Block(content.Span);
            frame.UInt128(checksum);
            await to.WriteAsync(frame.ToArray(), cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Reads and checks a whole backup, and returns its description and id.</summary>
    /// <param name="from">The stream, which is read to its end.</param>
    /// <param name="chunk">Called with every chunk; null to check only.</param>
    /// <param name="cancellation">Stops the reading.</param>
    /// <exception cref="InvalidDataException">The stream is no backup, or the backup is cut, altered or of another format. The message is one line that says where.</exception>
    internal static async Task<(BackupInfo Info, UInt128 Id)> ReadAsync(Stream from, Func<long, ReadOnlyMemory<byte>, Task>? chunk, CancellationToken cancellation)
    {
        var at = 0L;
        var title = new byte[Title.Length];
        await FillAsync(title).ConfigureAwait(false);
        if (!title.AsSpan().SequenceEqual(Title))
            throw new InvalidDataException(title.AsSpan().StartsWith(Title.AsSpan(0, 15)) ? "the backup is of a format that this program does not read" : "this is no backup: it does not begin like one");
        UInt128 checksum = 0;
        var info = ReadHeader(await ReadFrameAsync().ConfigureAwait(false));
        for (var number = 0L; ; number++)
        {
            var frame = await ReadFrameAsync().ConfigureAwait(false);
            if (frame.Span[0] == 'E')
            {
                var counted = Parsed(frame, (ref ByteReader r) => info with { Chunks = r.Int64(), Keys = r.Int64(), Bytes = r.Int64() });
                if (counted.Chunks != number || await from.ReadAsync(new byte[1], cancellation).ConfigureAwait(false) > 0)
                    throw Altered();
                return (counted, checksum);
            }

            if (frame.Span[0] != 'C')
                throw Altered();
            RequireRestorable(frame[1..]);
            if (chunk is not null)
                await chunk(number, frame[1..]).ConfigureAwait(false);
        }

        async Task<ReadOnlyMemory<byte>> ReadFrameAsync()
        {
            var head = new byte[4];
            await FillAsync(head).ConfigureAwait(false);
            var length = BinaryPrimitives.ReadInt32LittleEndian(head);
            if (length is < 1 or > MaxFrameBytes)
                throw Altered();
            var rest = new byte[length + 16];
            await FillAsync(rest).ConfigureAwait(false);
            checksum = Next(checksum, rest.AsSpan(0, length));
            if (BinaryPrimitives.ReadUInt128LittleEndian(rest.AsSpan(length)) != checksum)
                throw Altered();
            return rest.AsMemory(0, length);
        }

        async Task FillAsync(byte[] buffer)
        {
            var count = await from.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
            if (count < buffer.Length)
                throw new InvalidDataException($"the backup is cut: it ends after {at + count} bytes");
            at += count;
        }

        InvalidDataException Altered() => new($"the backup is altered: the frame that ends at byte {at} does not match its checksum or its place");

        BackupInfo ReadHeader(ReadOnlyMemory<byte> frame)
        {
            if (frame.Span[0] != 'H')
                throw Altered();
            return Parsed(frame, (ref ByteReader r) => new BackupInfo(
                r.Text(), new GroupId(r.Text()), r.Text(), r.Int64(), DateTimeOffset.FromUnixTimeMilliseconds(r.Int64()), 0, 0, 0));
        }

        BackupInfo Parsed(ReadOnlyMemory<byte> frame, ReadItem<BackupInfo> read)
        {
            try
            {
                var reader = new ByteReader(frame[1..]);
                return read(ref reader);
            }
            catch (Exception e) when (e is MalformedException or ArgumentException)
            {
                throw Altered();
            }
        }
    }

    // A restore that fails at a chunk leaves its group closed. So the check before the restore must find that chunk.
    private static void RequireRestorable(ReadOnlyMemory<byte> chunk)
    {
        try
        {
            var reader = new ByteReader(chunk);
            if (RowLimits.WhyTooLarge(StateRange.Read(ref reader), null) is { } why)
                throw new MalformedException(why);
        }
        catch (MalformedException e)
        {
            throw new InvalidDataException($"the backup cannot be restored: {e.Message}", e);
        }
    }

    private static byte[] Header(BackupInfo info) => Frame('H', w =>
    {
        w.Text(info.Cluster);
        w.Text(info.Group.Value);
        w.Text(info.StateMachine);
        w.Int64(info.Index);
        w.Int64(info.Time.ToUnixTimeMilliseconds());
    });

    private static byte[] Frame(char kind, Action<ByteWriter> write)
    {
        var writer = new ByteWriter();
        writer.Byte((byte)kind);
        write(writer);
        return writer.ToArray();
    }

    private static UInt128 Next(UInt128 previous, ReadOnlySpan<byte> content) => XxHash128.HashToUInt128(content, (long)((ulong)previous ^ (ulong)(previous >> 64)));
}
