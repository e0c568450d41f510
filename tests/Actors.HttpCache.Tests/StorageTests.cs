using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using CsCheck;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Tests;

public sealed class StorageTests
{
    private static readonly HeaderDictionary NoHeaders = [];
    private static readonly string[] Names = ["Age", "cache-tag", "ETag", "X-A", "x b"];
    private static readonly MemoryStore Memory = new(long.MaxValue, maxVariants: 1);

    [Fact, Gate]
    public Task A_reader_gets_the_bytes_that_were_written_from_any_position() =>
        Gen.Select(Gen.Int[0, 100_000].Array[0, 6], Gen.Int[0, 200_000]).SampleAsync(async (sizes, from) =>
        {
            var body = new Body(Memory, long.MaxValue, () => { });
            var written = new List<byte>();
            foreach (var size in sizes)
            {
                var part = Enumerable.Range(written.Count, size).Select(i => (byte)(i * 7 / 5)).ToArray();
                written.AddRange(part);
                await body.AppendAsync(part, default);
            }

            body.Complete();
            Assert.True(written.Skip(from).SequenceEqual(await ReadAsync(body, Math.Min(from, written.Count))));
        }, iter: 30);

    [Fact]
    public async Task A_body_that_is_not_kept_waits_for_its_reader_and_holds_only_a_window()
    {
        var body = new Body(Memory, long.MaxValue, () => { });
        Assert.True(body.TryHold());
        body.StopKeeping();
        using var reader = body.Open(0);
        var writing = Task.Run(async () =>
        {
            for (var i = 0; i < 64; i++)
                await body.AppendAsync(new byte[Body.ChunkSize], default);
            body.Complete();
        });

        long read = 0;
        while (await reader.ReadAsync(default) is { IsEmpty: false } bytes)
        {
            read += bytes.Length;
            Assert.InRange(body.Length - read, 0, Body.Ahead + (2 * Body.ChunkSize));
        }

        await writing;
        Assert.Equal(64L * Body.ChunkSize, read);
    }

    [Fact]
    public async Task A_body_that_is_no_longer_kept_still_has_the_unread_bytes_of_its_only_reader()
    {
        var body = new Body(Memory, long.MaxValue, () => { });
        Assert.True(body.TryHold());
        using var reader = body.Open(0);
        await body.AppendAsync(new byte[2 * Body.Behind], default); // far ahead of the reader, as long as the body is kept
        body.StopKeeping();
        for (long read = 0; read < 2 * Body.Behind;)
        {
            var bytes = await reader.ReadAsync(default);
            Assert.False(bytes.IsEmpty, $"the body ends after {read} bytes");
            read += bytes.Length;
        }
    }

    [Fact]
    public async Task A_body_that_is_neither_kept_nor_read_is_abandoned()
    {
        var abandoned = false;
        var body = new Body(Memory, long.MaxValue, () => abandoned = true);
        body.TryHold();
        body.StopKeeping();
        Assert.False(abandoned);
        body.Release();
        Assert.True(abandoned);
        await Assert.ThrowsAsync<IOException>(() => body.AppendAsync(new byte[1], default).AsTask());
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(6, false)]
    public async Task Without_clients_the_rest_of_a_large_body_is_fetched_only_if_most_of_it_is_here(int arrived, bool isAbandoned)
    {
        var abandoned = false;
        var body = new Body(Memory, long.MaxValue, () => abandoned = true) { Expected = 10 << 20 };
        body.TryHold();
        await body.AppendAsync(new byte[arrived << 20], default);
        body.Release();
        Assert.Equal(isAbandoned, abandoned);
    }

    [Fact]
    public void The_store_never_exceeds_its_bytes_and_counts_them_right() =>
        Gen.Select(Gen.Int[0, 40], Gen.Int[0, 3000], Gen.Int[0, 9]).Array[0, 300].Sample(steps =>
        {
            var store = new MemoryStore(20_000, maxVariants: 2);
            foreach (var (key, size, action) in steps)
            {
                if (action == 0)
                    store.Remove(Key(key));
                else if (action < 5)
                    store.Find(Key(key), NoHeaders);
                else
                    store.Put(Key(key), Response(size));
                Assert.InRange(store.Use.Bytes, 0, 20_000);
            }

            for (var key = 0; key <= 40; key++)
                store.Remove(Key(key));
            Assert.Equal((0L, 0), (store.Use.Bytes, store.Count));
        }, iter: 100);

    [Fact, Gate]
    public void A_scan_leaves_popular_responses_alone_so_that_more_requests_hit_than_with_lru()
    {
        const int Seed = 5;
        const int Room = 200;
        var random = new Random(Seed);
        var response = Response(1000);
        var one = new MemoryStore(1 << 20, maxVariants: 1);
        one.Put(Key(1000), response);
        var store = new MemoryStore(Room * one.Use.Bytes, maxVariants: 1);
        var recent = new LinkedList<int>();
        var (hits, lruHits) = (0, 0);
        for (var i = 0; i < 40_000; i++)
        {
            // Popular keys by a power law, and every fifth request belongs to a scan that never returns.
            var key = i % 5 == 0 ? 1_000_000 + i : (int)Math.Pow(2000, random.NextDouble());
            if (store.Find(Key(key), NoHeaders) is not null)
                hits++;
            else
                store.Put(Key(key), response);
            if (recent.Remove(key))
                lruHits++;
            recent.AddFirst(key);
            if (recent.Count > Room)
                recent.RemoveLast();
        }

        Assert.True(hits > lruHits * 1.02, $"seed {Seed}: {hits} hits, LRU {lruHits}");
    }

    [Fact]
    public void Variants_of_one_key_are_limited_and_the_oldest_goes()
    {
        var store = new MemoryStore(1 << 20, maxVariants: 2);
        foreach (var language in new[] { "de", "en", "fr" })
            store.Put(Key(1), Response(10) with { Vary = VaryKey.Of(new HeaderDictionary { ["Vary"] = "Accept-Language" }, Language(language)) });
        Assert.Null(store.Find(Key(1), Language("de")));
        Assert.NotNull(store.Find(Key(1), Language("en")));
        Assert.NotNull(store.Find(Key(1), Language("fr")));

        static HeaderDictionary Language(string language) => new() { ["Accept-Language"] = language };
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Of_several_responses_that_fit_the_one_with_the_newest_date_answers(bool isNewerFirst)
    {
        var german = new HeaderDictionary { ["Accept-Language"] = "de" };
        var newer = Dated(10) with { Vary = VaryKey.Of(new HeaderDictionary { ["Vary"] = "Accept-Language" }, german) };
        var older = Dated(9);
        var store = new MemoryStore(1 << 20, maxVariants: 9);
        foreach (var response in isNewerFirst ? new[] { newer, older } : [older, newer])
            store.Put(Key(1), response);
        Assert.Same(newer.Body, store.Find(Key(1), german)!.Body);
        Assert.Same(older.Body, store.Find(Key(1), NoHeaders)!.Body);

        static StoredResponse Dated(int second) => Response(10) with { Headers = new HeaderDictionary { ["Date"] = $"Fri, 02 Jan 2026 03:04:{second:d2} GMT" } };
    }

    [Fact]
    public void A_packed_response_has_the_same_headers() => Gen.Select(
        Gen.Int[0, 4].Select(i => Names[i]), Gen.Char["ab :\u00e4ab :\r\u20ac"].Array[0, 3]).Array[0, 5].Sample(lines =>
    {
        var headers = new HeaderDictionary();
        foreach (var name in lines.GroupBy(line => line.Item1, line => new string(line.Item2)))
            headers[name.Key] = name.ToArray();
        var packed = (Response(0) with { Headers = headers }).Pack();
        Assert.Equal(headers.Keys.Order(), packed.Headers.Keys.Order());
        Assert.All(headers, header => Assert.True(header.Value == packed.Headers[header.Key] && header.Value == packed.Header(header.Key)));
    });

    private static CacheKey Key(int number) => new("http://a.test/" + number);

    private static StoredResponse Response(int size)
    {
        var body = new Body(Memory, long.MaxValue, () => { });
        var writing = body.AppendAsync(new byte[size], default);
        Assert.True(writing.IsCompletedSuccessfully);
        body.Complete();
        return new StoredResponse(200, [], body, VaryKey.Empty, default);
    }

    private static async Task<byte[]> ReadAsync(Body body, long from)
    {
        using var reader = body.Open(from);
        var read = new List<byte>();
        while (await reader.ReadAsync(default) is { IsEmpty: false } bytes)
            read.AddRange(bytes.ToArray());
        return [.. read];
    }
}
