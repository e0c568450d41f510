using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Tests;

/// <summary>How a purge finds its responses in memory.</summary>
public sealed class PurgeIndexTests : IDisposable
{
    private const string Root = "http://a.test/";

    private readonly ResponseStore _store = new(new HttpCacheOptions { MemoryBytes = 1L << 30 }, NullLoggerFactory.Instance);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void Each_character_of_a_path_has_one_name() => Assert.All(Enumerable.Range(' ', 95).Except(['?', '#']), code =>
        Assert.True(PurgeTarget.Parse($"{Root}x{(char)code}y").Matches(CacheKey.Of(new Uri($"{Root}x%{code:x2}y")), null)));

    [Fact, Gate]
    public void A_purge_removes_what_a_search_of_all_decoded_urls_finds()
    {
        var random = new Random(1);
        string[] pieces = ["a", "b", "!", "%21", "/", "%2F", "%20"];
        var (response, stored) = (Response([]), new HashSet<string>());
        for (var round = 0; round < 40; round++)
        {
            foreach (var url in Enumerable.Range(0, 500).Select(_ => Url(7) + (random.Next(4) == 0 ? "#\"v\"1" : "")).Where(stored.Add))
                _store.Put(new CacheKey(url), response);
            var target = new PurgeTarget(round % 4 == 3 ? PurgeKind.Prefix : PurgeKind.Url, Url(3));
            var start = Uri.UnescapeDataString(target.Text) + (target.Kind is PurgeKind.Url ? "#" : "");

            _store.Purge([target], null);

            stored.RemoveWhere(url => Uri.UnescapeDataString(url + "#").StartsWith(start, StringComparison.Ordinal));
            Assert.Equal(stored.Count, _store.MemoryCount);
            Assert.All(stored, url => Assert.Single(_store.Variants(new CacheKey(url))));
        }

        string Url(int limit) => Root + string.Concat(random.GetItems(pieces, random.Next(limit)));
    }

    [Fact]
    public void A_hundred_tags_read_each_response_of_their_site_once_and_no_other()
    {
        var reads = 0;
        var names = EqualityComparer<string>.Create(string.Equals, name =>
        {
            reads += name == "Cache-Tag" ? 1 : 0;
            return 0;
        });
        for (var i = 0; i < 1_000; i++)
        {
            var response = Response(new HeaderDictionary(new Dictionary<string, StringValues>(names) { ["Cache-Tag"] = $"t{i}" }));
            response.Headers["X-Unusual"] = "\t";       // the store keeps this dictionary, because it cannot pack it
            _store.Put(new CacheKey(Root + i), response);
            _store.Put(new CacheKey("http://b.test/" + i), response);
        }

        reads = 0;
        Assert.Equal(100, _store.Purge([.. Enumerable.Range(0, 100).Select(i => PurgeTarget.OfTag(Root, $"t{i}"))], null));
        Assert.Equal(1_000, reads);
    }

    private StoredResponse Response(HeaderDictionary headers)
    {
        var body = _store.CreateBody(default, () => { });
        body.Complete();
        return new StoredResponse(200, headers, body, VaryKey.Empty, default);
    }
}
