using Actors.Replication;
using Actors.Storage;

namespace Actors.Tests.StorageTests;

/// <summary>A data folder in which a file is missing, empty or cut. It is refused, or it still has every write.</summary>
public sealed class LostFilesTests : IDisposable
{
    private const int Rows = 40;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public Task A_store_of_an_earlier_format_also_reports_each_lost_file() =>
        Each_file_that_is_missing_empty_or_cut_is_reported_or_not_needed(IdentityFile.FormatWithLog);

    [Theory, Gate]
    [InlineData(IdentityFile.FormatWithLast)]
    public async Task Each_file_that_is_missing_empty_or_cut_is_reported_or_not_needed(int format)
    {
        _folder.Create(format);
        using (var store = _folder.OpenStore())
        {
            store.Append(1, Rows / 2, table: Table.State);
            store.Append(1, Rows / 2);
            await store.EraseAsync();       // RocksDB now has files, and the log has lost its beginning
            store.Append(Rows / 2 + 1, Rows, table: Table.State);
            store.Append(1, 1, size: WriteAheadLog.SegmentBytes, table: Table.Meta);        // the log continues in other files
            store.Append(Rows / 2 + 1, Rows);
        }

        var refused = new HashSet<string>();
        foreach (var file in new DirectoryInfo(Path.Combine(_folder.Data, "store")).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            foreach (var length in new long[] { -1, 0, 1000, file.Length / 2, file.Length - 1 }.Distinct().Where(n => n < file.Length))
            {
                using var copy = _folder.Copy();
                var path = Path.Combine(copy.Data, Path.GetRelativePath(_folder.Data, file.FullName));
                Damage(path, length);
                var error = Record.Exception(() =>
                {
                    using var store = copy.OpenStore();
                    Assert.Equal((Rows, Rows), (store.Entries(), store.Entries(table: Table.State)));
                });
                Assert.True(error is null or StoreFailedException or DataFolderException, $"{file.Name} with {length} bytes: {error}");
                if (error is not null)
                    refused.Add(file.Extension is "" ? file.Name.Split('-')[0] : file.Extension);
            }
        }

        var ending = format == IdentityFile.FormatWithLog ? ".log" : ".wal";
        Assert.Superset(new HashSet<string> { "identity", "start", "last", "CURRENT", "MANIFEST", ".sst", ending }, refused);
    }

    [Fact, Gate]
    public async Task A_manifest_that_has_lost_a_flush_is_refused_before_RocksDB_deletes_the_table_file()
    {
        long before;
        using (var store = _folder.OpenStore())
        {
            before = new FileInfo(Manifest()).Length;
            store.Append(1, Rows, table: Table.State);
            store.Reclaimer.Reclaim([255], [255, 255]);
            await Storing.Poll.UntilAsync(() => File.ReadLines(Path.Combine(_folder.Log, "start")).First() == "first 2");
        }

        Damage(Manifest(), before);
        Assert.Contains("is cut", Assert.Throws<StoreFailedException>(() => _folder.OpenStore()).Message, StringComparison.Ordinal);
        Assert.NotEmpty(Directory.GetFiles(_folder.Database, "*.sst"));

        string Manifest() => Path.Combine(_folder.Database, ManifestLength.Current(_folder.Database));
    }

    [Fact, Gate]
    public void A_job_that_removes_all_files_named_log_takes_nothing_from_a_new_folder()
    {
        using (var store = _folder.OpenStore())
            store.Append(1, Rows);
        RemoveLogs();
        using var again = _folder.OpenStore();
        Assert.Equal(Rows, again.Entries());
    }

    [Theory, Gate]
    [InlineData(IdentityFile.FirstFormat)]
    [InlineData(IdentityFile.FormatWithLog)]
    public void A_released_folder_is_refused_after_such_a_job(int format)
    {
        _folder.Create(format);
        using (var store = _folder.OpenStore())
            store.Append(1, Rows);
        RemoveLogs();
        if (format == IdentityFile.FormatWithLog)
            File.Delete(Path.Combine(_folder.Log, "last"));     // the release does not write it
        Assert.Contains("missing", Assert.Throws<StoreFailedException>(() => _folder.OpenStore()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_released_folder_keeps_its_names_until_a_group_reaches_the_level_of_format_6()
    {
        _folder.Create(IdentityFile.FormatWithLog);
        using (var store = _folder.OpenStore())
        {
            store.Append(1, Rows / 2);
            store.LevelBegins(GroupLevel.Modes);
            Assert.Equal(("actors data folder, format 5", "0001.log last start"), Described());
            store.LevelBegins(GroupLevel.Purges);
            Assert.Equal(("actors data folder, format 6", "0001.wal last start"), Described());
            store.Append(Rows / 2 + 1, Rows);
        }

        File.Move(Path.Combine(_folder.Log, "0001.wal"), Path.Combine(_folder.Log, "0001.log"));       // as after a crash during the change
        using var again = _folder.OpenStore();
        Assert.Equal(Rows, again.Entries());
        Assert.Equal(("actors data folder, format 6", "0001.wal last start"), Described());

        (string, string) Described() => (
            File.ReadLines(Path.Combine(_folder.Data, "store", "identity")).First(),
            string.Join(' ', Directory.GetFiles(_folder.Log).Select(Path.GetFileName).Order(StringComparer.Ordinal)));
    }

    private void RemoveLogs() => Array.ForEach(Directory.GetFiles(_folder.Data, "*.log", SearchOption.AllDirectories), File.Delete);

    /// <param name="path">The file.</param>
    /// <param name="length">Its new length; below 0 to remove it.</param>
    private static void Damage(string path, long length)
    {
        if (length < 0)
        {
            File.Delete(path);
            return;
        }

        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
        RandomAccess.SetLength(file, length);
    }
}
