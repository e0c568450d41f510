using System.Text;
using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Swarms;
using Actors.TestKit;
using Actors.Wire;

namespace Actors.Tests.BackupTests;

/// <summary>Properties of manifests and chunks. Odd seeds have a key.</summary>
public sealed class BackupFormatTests
{
    private static readonly Manifest Empty = new(Manifest.IdOf(SimClock.Start, 1), new string('c', 32), SimClock.Start, 1, "");

    [Theory, Seeds(10)]
    public void A_chunk_is_read_as_it_was_written_or_not_at_all(int seed)
    {
        var (random, file, read) = (new SeededRandom(seed), new ByteWriter(), new ByteWriter());
        var cipher = new BackupCipher(Bytes(random, 32 * (seed % 2)));
        byte[] chunk = [.. Bytes(random, random.Next(200)), .. new byte[2_000]];
        var name = cipher.NameOf(chunk);

        cipher.Seal(chunk, file);

        Assert.InRange(file.Length, 1, 500);
        Assert.True(cipher.TryOpen(name, file.ToArray(), read));
        Assert.Equal(chunk, read.ToArray());
        Assert.False(cipher.TryOpen(cipher.NameOf([]), file.ToArray(), read));
        Assert.False(new BackupCipher(Bytes(random, 32)).TryOpen(name, file.ToArray(), read));
        Assert.Equal(seed % 2 == 0, name == Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(chunk)));
        Assert.All(Damaged(random, file.ToArray()), bytes =>
            Assert.True(!cipher.TryOpen(name, bytes, read) || (seed % 2 == 0 && read.Written.SequenceEqual(chunk))));
    }

    [Theory, Gate, Seeds(4)]
    public async Task A_manifest_is_read_as_it_was_written_or_refused_with_a_line(int seed)
    {
        var random = new SeededRandom(seed);
        var repository = new SimBucket { Key = Bytes(random, 32 * (seed % 2)) }.Direct;
        var manifest = await SaveAsync(repository, Pairs(random, 10), 100) with { LeftOut = ["stock"] };
        var file = manifest.Encode(repository.Cipher);

        Assert.Equivalent(manifest, Manifest.Decode(manifest.Path, file, repository.Cipher), strict: true);
        Assert.All(Damaged(random, file), bytes => Assert.True(
            Record.Exception(() => Assert.Equal(file, Manifest.Decode(manifest.Path, bytes, repository.Cipher).Encode(repository.Cipher)))
                is null or OperationFailedException));
    }

    [Fact]
    public void A_manifest_needs_its_signature_its_place_and_a_known_format()
    {
        var cipher = new BackupCipher(new byte[32]);
        var manifest = Empty with { KeyId = cipher.KeyId };
        var later = Encoding.UTF8.GetString(manifest.Encode(cipher)).Replace("\"format\": 1", "\"format\": 3", StringComparison.Ordinal);

        Assert.Matches("is altered", Refusal(manifest.Path, manifest.Encode(new BackupCipher([]))));
        Assert.Matches("is altered", Refusal(Manifest.PathOf(manifest.ClusterId, "1"), manifest.Encode(cipher)));
        Assert.Matches("has format 3", Refusal(manifest.Path, Encoding.UTF8.GetBytes(later)));

        string Refusal(string path, byte[] file) =>
            Assert.Throws<OperationFailedException>(() => Manifest.Decode(path, file, cipher)).Message;
    }

    [Theory, Gate, Seeds(10)]
    public async Task Chunks_hold_all_pairs_and_depend_neither_on_pages_nor_on_distant_keys(int seed)
    {
        var random = new SeededRandom(seed);
        var repository = new SimBucket { Key = Bytes(random, 32 * (seed % 2)), ChunkBytes = 1_024 }.Direct;
        var (pairs, read) = (Pairs(random, 1_000), new List<KeyValuePair<byte[], byte[]>>());

        var saved = await SaveAsync(repository, pairs, 1 + random.Next(100));
        await new ChunkReader(repository, saved, new StepMeter("", 0, null, TimeProvider.System), default).ReadAsync(saved.Chunks, some =>
        {
            read.AddRange(some);
            return Task.CompletedTask;
        });

        Assert.Equal(pairs.Select(Text), read.Select(Text));
        Assert.InRange(saved.Summary.Bytes / saved.Chunks.Count(), 512, 2_048);
        Assert.Equal(saved.Chunks, (await SaveAsync(repository, pairs, 1_000)).Chunks);
        pairs.RemoveAt(random.Next(100));
        Assert.InRange((await SaveAsync(repository, pairs, 1_000)).Chunks.Except(saved.Chunks).Count(), 1, 8);

        static string Text(KeyValuePair<byte[], byte[]> pair) => $"{Convert.ToHexString(pair.Key)}={Convert.ToHexString(pair.Value)}";
    }

    private static async Task<Manifest> SaveAsync(BackupRepository repository, List<KeyValuePair<byte[], byte[]>> pairs, int pieceBytes)
    {
        var writer = new ChunkWriter(repository, Empty with { KeyId = repository.Cipher.KeyId }, default);
        foreach (var (key, value) in pairs)
        {
            foreach (var (number, bytes) in value.Chunk(pieceBytes).DefaultIfEmpty([]).Index())
                await writer.AddAsync([new StatePiece(key, number * pieceBytes, value.Length, bytes)]);
        }

        await writer.EndPartAsync(new SavedPart("orders", "Machine", 1, 7) { Order = new PlaceOrder(2, true, true), Homes = ["eu"] });
        return await writer.EndAsync();
    }

    private static List<KeyValuePair<byte[], byte[]>> Pairs(Random random, int count) =>
    [
        .. from i in Enumerable.Range(0, count)
           select new KeyValuePair<byte[], byte[]>([StateSpace.MachineSpace, (byte)(i >> 8), (byte)i], Bytes(random, random.Next(200))),
    ];

    /// <summary>The file cut at each byte, and with a wrong bit in each byte.</summary>
    private static IEnumerable<byte[]> Damaged(Random random, byte[] file) => Enumerable.Range(0, file.Length)
        .SelectMany(at => (byte[][])[file[..at], [.. file[..at], (byte)(file[at] ^ (1 << random.Next(8))), .. file[(at + 1)..]]]);

    private static byte[] Bytes(Random random, int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }
}
