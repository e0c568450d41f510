using System.Diagnostics;
using Actors.Storage;
using RocksDbSharp;

namespace Actors.Tests.StorageTests;

/// <summary>Real disks that become full, fail or lose their power. The test mounts them, which needs root on Linux.</summary>
public sealed class FailingDiskTests : IDisposable
{
    private const int MiB = 1024 * 1024;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact, Gate]
    public void A_full_disk_fails_all_later_writes_and_loses_no_acknowledged_one()
    {
        using var disk = Disk.Memory(_folder, megabytes: 24);
        var written = 0;
        int readable;
        using (var store = disk.OpenStore())
        {
            var failure = Assert.Throws<StoreFailedException>(() =>
            {
                for (; written < 100; written++)
                    store.Append(written + 1, written + 1, size: MiB);
            });
            Assert.InRange(written, 1, 24);
            Assert.StartsWith($"data folder {disk.Data}: write failed: ", failure.Message, StringComparison.Ordinal);
            Assert.Contains("No space left on device", failure.Message, StringComparison.Ordinal);
            disk.Resize(megabytes: 100);
            Assert.Contains("takes no more writes", Assert.Throws<StoreFailedException>(() => store.Append(1, 1)).Message, StringComparison.Ordinal);

            // The tables may have met the full disk before the log did. The store then refuses scans, but still finds each key.
            readable = store.EntriesByKey(size: MiB);
            Assert.InRange(readable, written, written + 1);
        }

        // A write can fail after its record is synced. Only then may it be readable, so nothing that was read may be missing now.
        using var reopened = disk.OpenStore();
        Assert.InRange(reopened.Entries(size: MiB), readable, written + 1);
    }

    [SkippableFact, Gate]
    public async Task A_write_that_waits_for_a_flush_fails_when_the_flush_fills_the_disk()
    {
        using var disk = Disk.Memory(_folder, megabytes: 60);
        RocksDbTables.Create(disk.Data);
        using var tables = new RocksDbTables(disk.Data, disk.Data, isLogged: false, MemoryBudget.Default);
        var value = new byte[64 * MiB];
        new Random(1).NextBytes(value);     // zeros would be compressed
        var large = new WriteSet();
        for (var i = 0; i < 64 * 1024; i++)
            large.Put(Table.Log, BitConverter.GetBytes(i), value.AsMemory(i * 1024, 1024));
        var small = new WriteSet();
        small.Put(Table.Log, "small"u8.ToArray(), value.AsMemory(0, 17 * MiB));

        // Each write fills a buffer. The second one starts the long flush of the first, so the third finds no free buffer.
        var writing = Task.Run(() => Array.ForEach([large, small, small, small], writes => tables.Write(writes, sync: false)));

        var failure = await Assert.ThrowsAsync<RocksDbException>(() => writing.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("No space left on device", failure.Message, StringComparison.Ordinal);
        Assert.Equal(value[..1024], tables.Get(Table.Log, BitConverter.GetBytes(0)));
    }

    [SkippableTheory, Gate]
    [InlineData(true, "a purge needs")]
    [InlineData(false, "")]
    public async Task An_erasure_without_room_for_a_second_copy_fails(bool asksForRoom, string reason)
    {
        using var disk = Disk.Memory(_folder, megabytes: 600);
        using var store = disk.OpenStore();
        store.Append(1, 90, size: MiB, table: Table.State);
        await store.EraseAsync();
        var drive = new DriveInfo(disk.Data);
        disk.Resize(megabytes: (int)((drive.TotalSize - drive.AvailableFreeSpace) / MiB) + 3);      // less than one table file
        var done = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        if (asksForRoom)
            store.Reclaimer.EraseIfRoom(done.SetResult);
        else
            store.Reclaimer.Erase(done.SetResult);

        var failure = await done.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.NotEmpty(failure);
        Assert.StartsWith(reason, failure, StringComparison.Ordinal);
    }

    [SkippableFact, Gate]
    public void Overwritten_values_do_not_fill_a_small_volume()
    {
        using var disk = Disk.Memory(_folder, megabytes: 200);
        using var store = disk.OpenStore();
        store.Append(1, 1);     // the entry of a quiet group keeps its segment in use
        var value = new byte[MiB];
        new Random(1).NextBytes(value);     // zeros would be compressed
        for (var i = 0; i < 250; i++)
        {
            var writes = new WriteSet();
            writes.Put(Table.State, new[] { (byte)(i % 6) }, value);
            store.Write(writes, sync: true);
        }

        Assert.Equal(200 * MiB, store.Volume.Space!.Value.Total);
        Assert.InRange(store.LogBytes, 1, 48 * MiB);
        Assert.InRange(store.Volume.CompactionBytes(), 6 * MiB, 200 * MiB);
    }

    [SkippableFact, Gate]
    public void After_a_failed_sync_all_writes_are_refused()
    {
        // A disk with missing blocks: a write reaches only the page cache, and the sync fails.
        using var blocks = Disk.Memory(_folder, megabytes: 8);
        using var disk = Disk.Image(_folder, Path.Combine(blocks.Path, "image"), megabytes: 64);
        using var store = disk.OpenStore();
        var failure = Assert.Throws<StoreFailedException>(() => store.Append(1, 32, size: MiB));
        Assert.Matches("write failed: .*(Input/output error|No space left on device)", failure.Message);      // some kernels pass on the error of the disk below
        blocks.Resize(megabytes: 100);
        Assert.Contains("takes no more writes", Assert.Throws<StoreFailedException>(() => store.Append(1, 1)).Message, StringComparison.Ordinal);
    }

    [SkippableTheory, Gate]
    [InlineData(true)]
    [InlineData(false)]
    public void Synced_data_survives_a_power_failure(bool each)
    {
        var image = Path.Combine(_folder.Root, "image");
        using var disk = Disk.Image(_folder, image, megabytes: 64);
        using var store = disk.OpenStore();
        store.Append(1, 100, sync: each);
        if (!each)
            store.Write(new WriteSet(), sync: true);        // an empty write syncs those before it
        var afterPowerFailure = Path.Combine(_folder.Root, "image-after");
        File.Copy(image, afterPowerFailure);                // the bytes on the disk, without the page cache
        using var diskAfter = Disk.Mount(_folder, afterPowerFailure);
        using var storeAfter = diskAfter.OpenStore();
        Assert.Equal(100, storeAfter.Entries());
    }

    /// <summary>A mounted file system.</summary>
    private sealed class Disk : IDisposable
    {
        private Disk(TemporaryFolder folder, params string[] mount)
        {
            Path = Directory.CreateDirectory(System.IO.Path.Combine(folder.Root, $"disk-{Guid.NewGuid():n}")).FullName;
            var error = Run("mount", [.. mount, Path]);
            Skip.If(error.Contains("permission denied", StringComparison.OrdinalIgnoreCase), error);
            Assert.Equal("", error);
        }

        public string Path { get; }

        public string Data => System.IO.Path.Combine(Path, "data");

        public static Disk Memory(TemporaryFolder folder, int megabytes) => new(folder, "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs");

        public static Disk Image(TemporaryFolder folder, string image, int megabytes)
        {
            using (var file = File.Create(image))
                file.SetLength(megabytes * MiB);
            Assert.Equal("", Run("mkfs.ext4", "-q", "-F", "-E", "nodiscard", image));
            return Mount(folder, image);
        }

        public static Disk Mount(TemporaryFolder folder, string image) => new(folder, "-o", "loop", image);

        public RocksDbStore OpenStore() => RocksDbStore.Open(Data, TemporaryFolder.Identity, new Random(1));

        public void Resize(int megabytes) => Assert.Equal("", Run("mount", "-o", $"remount,size={megabytes}m", Path));

        public void Dispose() => Run("umount", "--lazy", Path);

        private static string Run(string program, params string[] arguments)
        {
            Needs.RootAndMounts();
            var run = Process.RunAndCaptureText(program, arguments);
            return run.ExitStatus.ExitCode == 0 ? "" : $"{program}: {run.StandardError.Trim()}";
        }
    }
}
