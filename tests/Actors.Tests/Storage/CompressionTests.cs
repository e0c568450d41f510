using System.Text;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>Table files are compressed, and sizes are counted without that.</summary>
public sealed class CompressionTests : IDisposable
{
    private const int Rows = 8_000;
    private const int ValueBytes = 500;
    private const long Bytes = Rows * ValueBytes;

    private readonly TemporaryFolder _folder = new();

    public CompressionTests() => _folder.Create(IdentityFile.NewestFormat);

    public void Dispose() => _folder.Dispose();

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void Text_takes_less_than_half_of_its_size_and_counts_in_full_also_after_a_restart(bool isInLastLevel)
    {
        using (var tables = Open())
            Fill(tables, 'a', Text, isInLastLevel);
        using var again = Open();

        Assert.InRange(again.Database.FilesOf(Table.State).Sum(file => file.Bytes), 1, Bytes / 2);
        AssertAbout(Bytes, again.EstimateBytes(Table.State, Key('a', 0), Key('b', 0)));
        AssertAbout(Bytes / 2, again.EstimateBytes(Table.State, Key('a', Rows / 2), Key('b', 0)));
        Assert.Equal(0, again.EstimateBytes(Table.State, Key('b', 0), Key('c', 0)));
    }

    [Fact, Gate]
    public void Each_range_counts_with_the_ratio_of_its_own_files()
    {
        var random = new Random(1);
        using var tables = Open();
        Fill(tables, 'a', Text, isInLastLevel: false);
        AssertAbout(Bytes, tables.EstimateBytes(Table.State, Key('a', 0), Key('c', 0)));
        Fill(tables, 'b', _ => [.. Enumerable.Range(0, ValueBytes).Select(_ => (byte)random.Next())], isInLastLevel: false);

        AssertAbout(Bytes, tables.EstimateBytes(Table.State, Key('a', 0), Key('b', 0)));
        AssertAbout(Bytes, tables.EstimateBytes(Table.State, Key('b', 0), Key('c', 0)));
        AssertAbout(Bytes * 3 / 2, tables.EstimateBytes(Table.State, Key('a', 0), Key('b', Rows / 2)));
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deleted_row_shows_in_the_decoded_file_and_not_in_its_plain_bytes(bool isInLastLevel)
    {
        using var tables = Open();
        Fill(tables, 'a', Text, isInLastLevel);
        var writes = new WriteSet();
        writes.DeleteRange(Table.State, Key('a', 0), Key('b', 0));
        tables.Write(writes, sync: false);

        var file = Assert.Single(_folder.FilesWith(Encoding.UTF8.GetString(Text(Rows - 10))));
        Assert.Equal([file], _folder.FilesWith(Encoding.UTF8.GetString(Key('a', Rows - 10))));
        Assert.Equal(-1, Portable.ReadOpenFile(file).AsSpan().IndexOf(Text(Rows - 10)));
    }

    [Fact, Gate]
    public void A_wrong_bit_in_a_compressed_block_is_damage()
    {
        using (var tables = Open())
            Fill(tables, 'a', Text, isInLastLevel: true);
        var file = Directory.GetFiles(_folder.Database, "*.sst").Single();
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);

        using var store = _folder.OpenStore();
        while (store.Scrubber.Step())
            Assert.Null(store.Damage.Reason);
        Assert.Contains(Path.GetFileName(file), store.Damage.Reason);
    }

    [Fact]
    public void Damaged_or_missing_properties_do_not_fail_an_estimate()
    {
        using (var tables = Open())
            Fill(tables, 'a', Text, isInLastLevel: true);
        var file = Directory.GetFiles(_folder.Database, "*.sst").Single();
        using var stream = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        for (var at = stream.Length - 1_500; at < stream.Length; at++)
        {
            Invert(at);
            Assert.True(TableProperties.SavedBytes(file) is null or >= 0);
            Invert(at);
        }

        Assert.Null(TableProperties.SavedBytes(file + ".gone"));

        void Invert(long at)
        {
            stream.Position = at;
            var inverted = (byte)~stream.ReadByte();
            stream.Position = at;
            stream.WriteByte(inverted);
        }
    }

    private static void AssertAbout(long expected, long bytes) => Assert.InRange(bytes, expected * 0.9, expected * 1.15);

    private static byte[] Key(char range, int row) => Encoding.UTF8.GetBytes($"{range}/orders/{row:d6}");

    private static byte[] Text(int row) =>
        Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 20).Select(line => $"{{\"articleNumber\":{row * line:d6}}},")));

    private static void Fill(RocksDbTables tables, char range, Func<int, byte[]> value, bool isInLastLevel)
    {
        var writes = new WriteSet();
        for (var row = 0; row < Rows; row++)
            writes.Put(Table.State, Key(range, row), value(row));
        tables.Write(writes, sync: false);
        tables.Flush();
        if (isInLastLevel)
            tables.Database.Compact(Table.State, null, null);
    }

    private RocksDbTables Open() => new(_folder.Data, _folder.Database, isLogged: false, MemoryBudget.Default);
}
