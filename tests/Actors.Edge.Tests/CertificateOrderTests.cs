using System.Security.Cryptography;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Edge.Tests;

/// <summary>Orders over days and months, with a store in memory.</summary>
public sealed partial class CertificateOrderTests : IDisposable
{
    private readonly Clock _clock = new();
    private readonly Store _store = new();
    private readonly TestAuthority _authority;
    private CertificateOrders _orders;

    public CertificateOrderTests()
    {
        _authority = new TestAuthority(_clock.GetUtcNow) { Fetch = _ => [Record.Attempt!.Answer!] };
        _orders = Start("a");
    }

    private HostCertificate Record => _store.Record;

    /// <param name="secrets">A letter for each secret.</param>
    internal static AcmeSettings With(string secrets) =>
        new(new Uri($"{TestAuthority.Url}/directory"), KeySeal.Of(string.Join('\n', secrets.Select(letter => new string(letter, 32))))!);

    [Fact]
    public async Task A_certificate_is_renewed_with_a_new_key_after_two_thirds_of_its_time()
    {
        await RunAsync();
        var first = Record.Issued!;
        await RunAsync(59, seconds: 86_400);
        Assert.Single(_authority.Orders);
        _clock.Now += TimeSpan.FromDays(1);
        await RunAsync();

        Assert.Equal(60, (Record.Issued!.Until - first.Until).Days);
        Assert.NotEqual(first.Key.Bytes, Record.Issued.Key.Bytes);
        Assert.Single(_authority.Accounts);
    }

    [Fact, Gate]
    public async Task The_pause_after_a_failed_order_doubles_up_to_six_hours_also_across_restarts()
    {
        _authority.Fetch = _ => ["another server"];
        foreach (var (earlier, minutes) in ((int[])[2, 4, 8, 16, 32, 64, 128, 256, 360, 360]).Index())
        {
            _orders = Start("a");
            await RunAsync();
            Assert.Equal(earlier + 1, _authority.Orders.Count);
            Assert.Equal(minutes, (int)(Record.RetryAt - _authority.Orders[^1].At)!.Value.TotalMinutes);
            _clock.Now = Record.RetryAt!.Value;
        }

        Assert.Matches("failed, next order .*unauthorized: wrong answer", CertificateStatus.Of(Record, _clock.Now).ToString());
    }

    [Fact]
    public async Task A_rate_limit_is_obeyed()
    {
        using var refusal = TestAuthority.Problem(429, "rateLimited");
        refusal.Headers.RetryAfter = new(TimeSpan.FromHours(30));
        _authority.Disturb = kind => kind == "new" && _authority.Orders.Count == 1 ? Task.FromResult(refusal) : null;
        await RunAsync(30, seconds: 3_600);
        Assert.Equal((1, "the authority says rateLimited: two lines"), (_authority.Orders.Count, Record.Error));
        await RunAsync();
        Assert.True(Record is { Issued: not null, Error: null, Failures: 0 });
    }

    [Fact]
    public async Task An_order_survives_a_lost_answer_at_each_step()
    {
        HashSet<string> losses = ["order", "authorization", "challenge", "finalize", "certificate"];
        _authority.Disturb = kind => losses.Remove(kind) ? throw new HttpRequestException("reset") : null;
        await RunAsync(90);
        Assert.Empty(losses);
        Assert.Equal(Assert.Single(_authority.Orders).Pem, Record.Issued!.Chain);
    }

    [Fact, Gate]
    public async Task A_challenge_is_posted_once_however_long_its_validation_takes()
    {
        _authority.ValidationTime = TimeSpan.FromMinutes(5);
        await RunAsync(400);
        Assert.Equal(1, Assert.Single(_authority.Orders).Posts);
        Assert.True(Record is { Issued: not null, Error: null });
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_order_survives_the_conflict_after_a_restart_or_a_lost_answer_during_its_validation(bool isLost)
    {
        _authority.ValidationTime = TimeSpan.FromMinutes(1);
        _authority.Disturb = kind => isLost && kind == "challenge" ? throw new HttpRequestException("reset") : null;
        await RunAsync();
        _orders = isLost ? _orders : Start("a");
        await RunAsync(90);
        Assert.Equal(2, Assert.Single(_authority.Orders).Posts);
        Assert.NotNull(Record.Issued);
    }

    [Fact, Gate]
    public async Task A_slow_validation_that_fails_shows_its_reason_and_the_next_order_posts_its_own_challenge()
    {
        (_authority.ValidationTime, _authority.Fetch) = (TimeSpan.FromSeconds(20), _ => ["another server"]);
        await RunAsync(60);
        Assert.Equal("the authority says unauthorized: wrong answer", Record.Error);
        await RunAsync(120);
        Assert.Equal([1, 1], _authority.Orders.Select(order => order.Posts));
    }

    [Fact]
    public async Task A_validation_that_the_authority_keeps_trying_ends_with_its_reason()
    {
        const string Trying = """
            {"status":"pending","challenges":[{"type":"http-01","url":"","status":"processing",
             "error":{"type":"compound","detail":"see below","subproblems":[{"type":"dns","detail":"no address"}]}}]}
            """;
        _authority.Disturb = kind => kind == "authorization" ? AnswerWith(Trying) : null;
        await RunAsync(34, seconds: 60);
        Assert.Equal("the order is still pending after 30 minutes: the authority says compound: see below (dns: no address)", Record.Error);
    }

    [Fact]
    public async Task A_process_that_ends_during_each_order_does_not_flood_the_authority()
    {
        _authority.Disturb = kind => kind == "new" ? throw new InvalidOperationException("the process ends") : null;
        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync());
        await Assert.ThrowsAsync<InvalidOperationException>(() => RunAsync());
        await RunAsync(100);
        Assert.Equal((2, 1), (_authority.Orders.Count, Record.Failures));
    }

    [Fact]
    public async Task An_order_that_the_authority_never_finishes_is_given_up()
    {
        await RunAsync(1);
        _authority.Orders[0].Status = "processing";
        await RunAsync(45, seconds: 60);
        Assert.Equal(_authority.Orders[1].Pem, Record.Issued!.Chain);
    }

    [Theory, Gate]
    [InlineData("directory", "<html>", "not ACME")]
    [InlineData("directory", """{"newNonce":"a","newAccount":"http://authority.test","newOrder":"a"}""", "https://")]
    [InlineData("order", """{"status":"pending","authorizations":[null],"finalize":""}""", "https://")]
    [InlineData("authorization", """{"status":"pending","challenges":[null]}""", "http-01")]
    [InlineData("authorization", """{"status":"pending","challenges":[{"type":"http-01","url":"","status":"pending"}]}""", "token")]
    [InlineData("certificate", "nothing", "no certificate")]
    [InlineData("certificate", "other.test", "no certificate")]
    [InlineData("certificate", "site.test", "another key")]
    public async Task A_useless_answer_leaves_the_earlier_certificate(string request, string answer, string error)
    {
        await RunAsync();
        var first = Record.Issued!;
        _clock.Now = first.RenewAt;
        var text = answer.EndsWith(".test", StringComparison.Ordinal) ? _authority.Issue(answer) : answer;
        _authority.Disturb = kind => kind == request ? AnswerWith(text) : null;
        await RunAsync();
        Assert.Contains(error, Record.Error, StringComparison.Ordinal);
        Assert.Equal((first.Chain, 1), (Record.Issued!.Chain, Record.Failures));
    }

    [Fact]
    public async Task A_new_first_secret_replaces_the_keys_and_an_edge_without_it_keeps_its_certificate()
    {
        await RunAsync();
        var before = new ServedCertificates([Record], With("ba").Seal, null);
        _orders = Start("ba");
        await RunAsync();

        Assert.Equal(2, _authority.Accounts.Count);
        Assert.Null(before.Trouble ?? new ServedCertificates([Record], With("b").Seal, null).Trouble);
        var after = new ServedCertificates([Record], With("a").Seal, before);
        Assert.Same(before.Of("site.test"), after.Of("site.test"));
        Assert.Contains("lacks the secret", after.Trouble, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_from_a_file_serves_once_the_ordered_one_has_expired()
    {
        await RunAsync();
        var (served, until) = (new ServedCertificates([Record], With("a").Seal, null), Record.Issued!.Until);
        var fromFile = Record.Issued.Open("site.test", With("a").Seal);

        Assert.NotSame(fromFile, served.Of("site.test", fromFile, until.AddMinutes(-1)));
        Assert.Same(fromFile, served.Of("site.test", fromFile, until.AddMinutes(1)));
        Assert.NotNull(served.Of("site.test", null, until.AddMinutes(1)));
    }

    [Fact]
    public void A_sealed_key_is_not_readable_and_opens_only_for_its_owner()
    {
        var stored = With("a").Seal.NewKey("site.test");
        using var key = With("a").Seal.Open(stored, "site.test");
        Assert.Equal(-1, stored.Bytes.AsSpan().IndexOf(key.ExportParameters(true).D));
        Assert.ThrowsAny<CryptographicException>(() => With("a").Seal.Open(stored, "other.test"));
    }

    public void Dispose() => _authority.Dispose();

    private static Task<HttpResponseMessage> AnswerWith(string text) =>
        Task.FromResult(new HttpResponseMessage { Content = new StringContent(text) });

    private CertificateOrders Start(string secrets) => new(With(secrets), _store, new(_authority), _clock, NullLogger.Instance);

    private async Task RunAsync(int rounds = 10, int seconds = 1)
    {
        for (; rounds-- > 0; _clock.Now += TimeSpan.FromSeconds(seconds))
            await _orders.AdvanceAsync(default);
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch.AddYears(60);

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class Store : ICertificateStore
    {
        private readonly Dictionary<string, SealedKey> _accounts = [];

        public HostCertificate Record { get; private set; } = new("site.test");

        public Task<IReadOnlyList<HostCertificate>> WantedAsync() => Task.FromResult<IReadOnlyList<HostCertificate>>([Record]);

        public Task<HostCertificate> WriteAsync(HostCertificate record) =>
            Task.FromResult(Record = Json.Read<HostCertificate>(Json.Write(record with { Revision = record.Revision + 1 })));

        public Task<SealedKey> AccountKeyAsync(string name, SealedKey proposed) =>
            Task.FromResult(_accounts[name] = _accounts.GetValueOrDefault(name, proposed));

        public Task<string?> ObstacleAsync(HostCertificate record) => Task.FromResult<string?>(null);
    }
}
