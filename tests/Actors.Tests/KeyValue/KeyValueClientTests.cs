using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Tests.KeyValue;

public sealed class KeyValueClientTests
{
    private static readonly byte[] LongKey = new byte[KeyValueLimits.MaxKeyBytes + 1];
    private static readonly byte[] Large = new byte[KeyValueLimits.MaxValueBytes + 1];

    private readonly DirectGroup _group = new();
    private readonly KeyValueClient _client;

    public KeyValueClientTests() => _client = new KeyValueClient(_group);

    [Fact]
    public async Task A_request_over_a_limit_is_refused_before_anything_is_sent()
    {
        Refused(await _client.TryPutAsync(LongKey, default), Outcome.TooLarge, "key of 1025 bytes is over the limit of 1024 bytes");
        Refused(
            await _client.TryPutAsync("k", Large), Outcome.TooLarge, "value of 65537 bytes for key 'k' is over the limit of 65536 bytes");
        Refused(await _client.TryPutAsync("", "v"), Outcome.Failed, "key is empty: 1 to 1024 bytes");
        Refused(await _client.TryDeleteAsync(LongKey), Outcome.TooLarge, "key of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryDeleteAsync(""), Outcome.Failed, "key is empty: 1 to 1024 bytes");
        Refused(await _client.TryCompareAndSetAsync(LongKey, default, default), Outcome.TooLarge, "key of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryCompareAndSetAsync("k"u8.ToArray(), Large.AsMemory(1), "x"u8.ToArray()), Outcome.TooLarge, "expected and new value of 65537 bytes for key 'k' is over the limit of 65536 bytes");
        Refused(await _client.TryIncrementAsync(LongKey), Outcome.TooLarge, "key of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryGetAsync(LongKey), Outcome.TooLarge, "key of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryGetAsync(""), Outcome.Failed, "key is empty: 1 to 1024 bytes");
        Refused(await _client.TryScanAsync(LongKey), Outcome.TooLarge, "prefix of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryScanAsync(default, LongKey), Outcome.TooLarge, "start key of 1025 bytes is over the limit of 1024 bytes");
        Refused(await _client.TryScanAsync("", limit: 0), Outcome.Failed, "limit of 0 entries is out of range: 1 to 1000");
        Refused(await _client.TryScanAsync("", limit: 1001), Outcome.Failed, "limit of 1001 entries is out of range: 1 to 1000");
        Assert.Equal(0, _group.Requests);

        static void Refused(KeyValueResult result, Outcome outcome, string error) => Assert.Equal((outcome, error, 0L), (result.Outcome, result.Error, result.Index));
    }

    [Fact]
    public async Task The_largest_key_and_value_fit_a_command_and_a_reply()
    {
        var key = LongKey[1..];
        var value = Large[1..];
        Assert.True((await _client.TryPutAsync(key, value, Precondition.IfMissing)).Changed);
        Assert.True((await _client.TryCompareAndSetAsync(key, value, default)).Changed);
        Assert.True((await _client.TryCompareAndSetAsync(key, default, value)).Changed);
        Assert.Equal(value, (await _client.TryGetAsync(key)).Value.ToArray());
        Assert.Equal(value, Assert.Single((await _client.TryScanAsync(key, limit: 1000)).Entries).Value.ToArray());
        const int maxCommandBytes = 72 << 10;
        Assert.InRange(_group.LargestRequest, 0, maxCommandBytes);
        Assert.InRange(_group.LargestReply, 0, maxCommandBytes);
    }

    [Fact]
    public async Task Token_timeout_and_read_mode_reach_the_group()
    {
        byte[] token = [1, 2, 3];
        var timeout = TimeSpan.FromSeconds(7);
        await _client.TryPutAsync("k", "v", token: token, timeout: timeout);
        AssertPassed();
        await _client.TryDeleteAsync("k", token: token, timeout: timeout);
        AssertPassed();
        await _client.TryCompareAndSetAsync("k", "a", "b", token, timeout);
        AssertPassed();
        await _client.TryIncrementAsync("k", 1, token, timeout);
        AssertPassed();
        await _client.TryGetAsync("k", ReadMode.Stale, timeout);
        Assert.Equal((ReadMode.Stale, timeout), (_group.Mode, _group.Timeout));
        await _client.TryScanAsync("k", timeout: timeout);
        Assert.Equal((ReadMode.Linearizable, timeout), (_group.Mode, _group.Timeout));

        void AssertPassed()
        {
            Assert.Equal(token, _group.Token.ToArray());
            Assert.Equal(timeout, _group.Timeout);
            _group.TrySubmitAsync(default);    // forgets both
        }
    }

    [Fact]
    public async Task An_answer_that_is_not_ok_reaches_the_caller_unchanged()
    {
        _group.Canned = new GroupReply(Outcome.Unavailable, default, 0, TimeSpan.FromSeconds(3), "no primary");
        AssertCanned(await _client.TryPutAsync("k", "v"));
        AssertCanned(await _client.TryIncrementAsync("k"));
        AssertCanned(await _client.TryGetAsync("k"));
        AssertCanned(await _client.TryScanAsync("k"));

        static void AssertCanned(KeyValueResult result) => Assert.Equal((Outcome.Unavailable, "no primary", TimeSpan.FromSeconds(3)), (result.Outcome, result.Error, result.Age));
    }

    [Fact]
    public async Task After_an_invalid_reply_a_write_is_unknown_and_a_read_has_failed()
    {
        _group.Canned = new GroupReply(Outcome.Ok, new byte[] { 99 }, 5, TimeSpan.Zero, "");
        var put = await _client.TryPutAsync("k", "v");
        Assert.Equal((Outcome.Unknown, "not a key-value reply to a write: it begins with 99", false), (put.Outcome, put.Error, put.Changed));
        Assert.Equal(Outcome.Unknown, (await _client.TryIncrementAsync("k")).Outcome);
        var got = await _client.TryGetAsync("k");
        Assert.Equal((Outcome.Failed, "not a key-value record: it begins with 99"), (got.Outcome, got.Error));
        Assert.Equal(Outcome.Failed, (await _client.TryScanAsync("k")).Outcome);
    }

    [Fact]
    public async Task A_scan_over_pages_ends_with_an_exception_when_a_page_cannot_be_read()
    {
        await _client.TryPutAsync("a", "");
        await _client.TryPutAsync("b", "");
        var read = new List<string>();
        var thrown = await Assert.ThrowsAsync<OperationFailedException>(async () =>
        {
            await foreach (var page in _client.ScanPagesAsync("", limit: 1))
            {
                read.AddRange(page.Entries.Select(e => e.Key.ToText()));
                _group.Canned = new GroupReply(Outcome.Unavailable, default, 0, TimeSpan.Zero, "no primary");
            }
        });
        Assert.Equal(["a"], read);
        Assert.Equal((Outcome.Unavailable, "the request failed (Unavailable): no primary"), (thrown.Outcome, thrown.Message));
    }

    [Fact]
    public async Task A_scan_over_pages_stops_when_it_is_cancelled()
    {
        await _client.TryPutAsync("a", "");
        await _client.TryPutAsync("b", "");
        using var cancel = new CancellationTokenSource();
        await Assert.ThrowsAsync<OperationCanceledException>(async () =>
        {
            await foreach (var page in _client.ScanPagesAsync("", limit: 1).WithCancellation(cancel.Token))
                await cancel.CancelAsync();
        });
        Assert.Equal(3, _group.Requests);
    }

    [Fact]
    public async Task A_watch_gives_the_changes_of_a_prefix_after_a_revision()
    {
        await _client.TryPutAsync("a1", "x");
        await _client.TryPutAsync("a2", "y");
        await _client.TryPutAsync("b", "z");
        await _client.TryDeleteAsync("a1");
        var seen = new List<string>();
        await foreach (var change in _client.WatchAsync("a", after: 1))
            seen.Add($"{change.Revision} {change.Key.ToText()} {(change.Deleted ? "deleted" : change.Value.ToText())}");
        Assert.Equal(["2 a2 y", "4 a1 deleted"], seen);
    }

    [Fact]
    public async Task Invalid_Unicode_is_refused_as_a_key()
    {
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _client.TryPutAsync("\uD800", "v"));
        await Assert.ThrowsAsync<ArgumentNullException>("key", () => _client.TryGetAsync((string)null!));
        Assert.Equal(0, _group.Requests);
    }

    [Fact]
    public void A_negative_revision_is_refused_as_a_condition() => Assert.Throws<ArgumentOutOfRangeException>(() => Precondition.IfRevision(-1));
}
