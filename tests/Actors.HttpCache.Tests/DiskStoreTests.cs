using System.Globalization;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Storage.Disk;
using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.HttpCache.Tests;

public sealed class DiskStoreTests : IDisposable
{
    private static readonly HeaderDictionary NoHeaders = [];
    private static readonly MemoryStore Memory = new(long.MaxValue, maxVariants: 1);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("http-cache-");

    private enum Act
    {
        Store,
        StoreLarge,
        Purge,
        PurgePrefix,
        PurgeAll,
        Restart,
    }

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact, Gate]
    public Task After_any_stores_purges_and_restarts_a_url_has_its_newest_response_or_none_if_it_was_purged() =>
        Gen.Select(Gen.Enum<Act>(), Gen.Int[0, 8]).Array[1, 40].SampleAsync(async steps =>
        {
            var folder = _folder.CreateSubdirectory($"{Guid.NewGuid():n}").FullName;
            var expected = new Dictionary<CacheKey, int>();
            var store = Open(folder);
            try
            {
                for (var i = 0; i < steps.Length; i++)
                {
                    var (act, number) = steps[i];
                    var key = Key(number);
                    switch (act)
                    {
                        case Act.Store or Act.StoreLarge:
                            await store.SaveAsync(key, await ResponseAsync(i, act == Act.Store ? i : 150_000 + i, () => new DiskChunks(store, key)), () => true);
                            expected[key] = i;
                            break;
                        case Act.Purge:
                            store.Remove(key);
                            expected.Remove(key);
                            break;
                        case Act.PurgePrefix or Act.PurgeAll:
                            var prefix = act == Act.PurgeAll ? "http://a.test/" : key.Url[..^1];
                            store.RemoveAll(new PurgeTarget(PurgeKind.Prefix, prefix));
                            foreach (var removed in expected.Keys.Where(other => other.Url.StartsWith(prefix, StringComparison.Ordinal)).ToList())
                                expected.Remove(removed);
                            break;
                        default:
                            Assert.True(await store.SyncAsync());
                            store.Dispose();
                            store = Open(folder);
                            break;
                    }

                    for (var other = 0; other <= 8; other++)
                        Assert.Equal(expected.TryGetValue(Key(other), out var version) ? version : null, await FindAsync(store, Key(other)));
                }
            }
            finally
            {
                store.Dispose();
                Directory.Delete(folder, recursive: true);
            }
        }, iter: 30);

    [SkippableFact, Gate]
    public async Task A_start_with_a_hundred_thousand_responses_reads_only_their_index_and_in_few_calls()
    {
        Needs.Linux("to count the reads of a thread");
        const int Count = 100_000;
        using (var store = Open(_folder.FullName, capacity: 1 << 30))
        {
            var response = await ResponseAsync(1, 1, () => new DiskChunks(store, Key(0)));
            for (var i = 0; i < Count; i++)
                await store.SaveAsync(Key(i), response, () => true);
        }

        var (bytes, calls) = (OfThisThread("rchar"), OfThisThread("syscr"));
        using var again = Open(_folder.FullName, capacity: 1 << 30);
        Assert.InRange(OfThisThread("rchar") - bytes, Count * DiskEntry.Size, 1.05 * Count * DiskEntry.Size);
        Assert.InRange(OfThisThread("syscr") - calls, 1, Count / 1_000);
        Assert.Equal(Count, again.Count);
        Assert.Equal(1, await FindAsync(again, Key(Count - 1)));

        static long OfThisThread(string counter)
            => long.Parse(File.ReadLines("/proc/thread-self/io").First(line => line.StartsWith(counter, StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
    }

    [Fact]
    public async Task Purges_do_not_pile_up_on_a_disk_that_never_fills()
    {
        using var store = Open(_folder.FullName, capacity: 16 << 20);
        for (var round = 0; round < 20; round++)
        {
            await store.SaveAsync(Key(0), await ResponseAsync(round, round, () => new DiskChunks(store, Key(0))), () => true);
            Assert.Equal(round, await FindAsync(store, Key(0)));
            store.RemoveAll(PurgeTarget.Parse("http://a.test/0/*"));
            for (var i = 0; i < 1_000; i++)
                store.RemoveAll(PurgeTarget.Parse($"tag:product-{round}-{i}"));

            Assert.True(await store.SyncAsync());
            Assert.Null(await FindAsync(store, Key(0)));
            Assert.InRange(_folder.GetFiles("*.purges").Sum(file => file.Length), 0, 256 << 10);
        }
    }

    [Fact, Gate]
    public async Task A_response_that_was_replaced_stays_away_when_the_newer_one_had_to_make_room()
    {
        var store = Open(_folder.FullName, capacity: 16 << 20);
        try
        {
            // The newer response begins to arrive first, so that its first bytes are older than the whole other response.
            var chunks = new DiskChunks(store, Key(0));
            await chunks.TryWriteAsync(0, Content(2, 65_536));
            await FillAsync(8);
            await SaveAsync(0, await ResponseAsync(1, 1, () => new DiskChunks(store, Key(0))));
            await SaveAsync(0, await ResponseAsync(2, 150_002, () => chunks));
            while (!chunks.IsGone)
                await FillAsync(1);
            for (var i = 0; i < 2; i++)
            {
                Assert.Null(await FindAsync(store, Key(0)));
                store.Dispose();
                store = Open(_folder.FullName, capacity: 16 << 20);
            }
        }
        finally
        {
            store.Dispose();
        }

        Task SaveAsync(int number, StoredResponse response) => store.SaveAsync(Key(number), response, () => true);

        async Task FillAsync(int count)
        {
            for (var i = 0; i < count; i++)
                await SaveAsync(5, await ResponseAsync(0, 60_000, () => new DiskChunks(store, Key(5))));
        }
    }

    [Fact, Gate]
    public async Task The_index_takes_at_most_half_of_the_memory_also_after_a_restart_with_less()
    {
        const int Count = 15_000;
        foreach (var (capacity, saves) in new[] { (4 << 20, Count), (2 << 20, 0) })
        {
            var memory = new MemoryStore(capacity, maxVariants: 1);
            using var store = new DiskStore(_folder.FullName, "", 1 << 30, maxVariants: 1, memory, NullLogger.Instance);
            for (var i = 1; i <= saves; i++)
                await store.SaveAsync(Key(i), await ResponseAsync(1, 1, () => new DiskChunks(store, Key(i))), () => true);
            Assert.InRange(memory.Use.Fixed, capacity / 3, capacity / 2);
            Assert.Null(await FindAsync(store, Key(1)));
            Assert.Equal(1, await FindAsync(store, Key(Count)));
        }
    }

    [Fact]
    public async Task A_copy_from_before_hosts_were_in_keys_answers_its_own_host_until_it_is_removed()
    {
        var options = new HttpCacheOptions { DiskPath = _folder.FullName };
        var (older, own) = (Key(0), new CacheKey($"{Key(0).Url}{CacheKey.HostMark}shop.test"));
        using (var before = new ResponseStore(options, NullLoggerFactory.Instance))
        {
            var response = await ResponseAsync(1, 10, () => throw new InvalidOperationException());
            await before.SaveAsync(older, response with { Vary = VaryKey.Of(NoHeaders, For("shop.test")) }, () => true);
        }

        using var store = new ResponseStore(options, NullLoggerFactory.Instance);

        Assert.Null(await store.LoadAsync(new CacheKey($"{older.Url}{CacheKey.HostMark}other.test"), For("other.test")));
        Assert.NotNull(await store.LoadAsync(own, For("shop.test")));
        store.Remove(own);
        Assert.False(store.IsOnDisk(own));

        static HeaderDictionary For(string host) => new() { [VaryKey.Site] = $"http://{host}" };
    }

    private static DiskStore Open(string folder, long capacity = 64 << 20) => new(folder, "", capacity, maxVariants: 4, Memory, NullLogger.Instance);

    /// <summary>Three groups of three URLs.</summary>
    private static CacheKey Key(int number) => new($"http://a.test/{number / 3}/{number % 3}");

    private static async Task<StoredResponse> ResponseAsync(int version, int size, Func<DiskChunks> createDisk)
    {
        var body = new Body(Memory, long.MaxValue, () => { }, createDisk);
        await body.AppendAsync(Content(version, size), default);
        body.Complete();
        return new StoredResponse(200, new HeaderDictionary { ["X-Version"] = $"{version}" }, body, VaryKey.Empty, default);
    }

    private static byte[] Content(int version, int size) => [.. Enumerable.Range(0, size).Select(i => (byte)(version + (i >> 8)))];

    private static async Task<int?> FindAsync(DiskStore store, CacheKey key)
    {
        if (await store.FindAsync(key, NoHeaders) is not var (entry, response) || !store.IfStillThere(key, entry, response, () => { }))
            return null;
        var version = int.Parse(response.Headers["X-Version"].ToString(), null);
        using var reader = response.Body.Open(0);
        var read = new List<byte>();
        while (await reader.ReadAsync(default) is { IsEmpty: false } bytes)
            read.AddRange(bytes.ToArray());
        Assert.True(read.SequenceEqual(Content(version, read.Count)) && read.Count % 150_000 == version);
        return version;
    }
}
