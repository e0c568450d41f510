using System.Security.Cryptography;
using Actors.Timing;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Certificates;

/// <summary>Orders and renews certificates. Each host has its own, so that a host with a wrong address holds up no other.</summary>
/// <remarks>Each step follows from the stored record and the authority's state of the order. So another process can continue.</remarks>
internal sealed class CertificateOrders(
    AcmeSettings settings, ICertificateStore store, HttpMessageInvoker http, TimeProvider time, ILogger log)
{
    private const int MaxOpenOrders = 10;
    private const int MaxWindowsInStep = 10;

    private static readonly TimeSpan LongestAttempt = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan PauseInOrder = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestPause = TimeSpan.FromHours(6);
    private static readonly TimeSpan LongestRetryAfter = TimeSpan.FromDays(7);
    private static readonly Backoff OrderBackoff = new(TimeSpan.FromMinutes(2), LongestPause);

    private readonly Dictionary<string, DateTimeOffset> _pollAt = [];
    private readonly RenewalWindows _windows = new(time, log);

    /// <summary>For each host, the start of the attempt that last posted a challenge. The authority may still call it pending.</summary>
    private readonly Dictionary<string, DateTimeOffset> _posted = [];

    private AcmeClient? _client;

    private DateTimeOffset Now => time.GetUtcNow();

    private string Directory => settings.Directory.AbsoluteUri;

    /// <summary>Takes one step for each host that needs one. Call it about once a second.</summary>
    public async Task AdvanceAsync(CancellationToken stop)
    {
        var records = await store.WantedAsync();
        var open = records.Where(record => record.Attempt is not null).ToList();
        var due = records.Where(record => record.Attempt is null && IsDue(record.Issued) && MayAsk(record))
            .OrderBy(record => record.Failures).Take(MaxOpenOrders - open.Count);
        foreach (var record in open.Where(MayAsk).Concat(due))
            await AdvanceAsync(await ClientAsync(), record, stop);
        await FollowWindowsAsync(records, stop);
    }

    public void Log(HostCertificate record)
    {
        var (level, status) = (record.Error is null ? LogLevel.Information : LogLevel.Warning, CertificateStatus.Of(record, Now));
        log.Log(level, "{Status}", status);
    }

    /// <summary>Each secret has its own account, so a lost secret can be replaced.</summary>
    private async Task<AcmeClient> ClientAsync() => _client ??= new AcmeClient(
        settings, await store.AccountKeyAsync($"{settings.Seal.Ids[0]} {Directory}", settings.Seal.NewKey(Directory)), http, time);

    private bool MayAsk(HostCertificate record) => !(record.RetryAt > Now) && _pollAt.GetValueOrDefault(record.Host) <= Now;

    private bool IsDue(IssuedCertificate? issued) => issued is null || issued.RenewAt <= Now || !FitsSettings(issued.Directory, issued.Key);

    private bool FitsSettings(string directory, SealedKey key) => directory == Directory && key.Secret == settings.Seal.Ids[0];

    private async Task FollowWindowsAsync(IEnumerable<HostCertificate> records, CancellationToken stop)
    {
        var resting = records.Where(record => record.Attempt is null && !IsDue(record.Issued));
        foreach (var record in resting.Where(record => _windows.IsTimeToAsk(record.Host)).Take(MaxWindowsInStep))
        {
            var issued = record.Issued!;
            if (await _windows.AskAsync(await ClientAsync(), record.Host, issued, stop) is not { } renewAt)
                return;     // an authority that does not answer holds up the orders for only one request
            if (renewAt != issued.RenewAt)
                Log(await store.WriteAsync(record with { Issued = issued with { RenewAt = renewAt } }));
        }
    }

    private async Task AdvanceAsync(AcmeClient client, HostCertificate record, CancellationToken stop)
    {
        HostCertificate next;
        _pollAt.Remove(record.Host);
        try
        {
            if (record.Attempt is { Order: not null } attempt && FitsSettings(attempt.Directory, attempt.Key))
            {
                next = await ContinueAsync(client, record, attempt, stop);
            }
            else
            {
                if (record.Attempt is { IsRepeat: true })
                    throw new AcmeException("two attempts in a row were interrupted");
                attempt = new Attempt(Now, Directory, settings.Seal.NewKey(record.Host), IsRepeat: record.Attempt is not null);
                record = await store.WriteAsync(record with { Attempt = attempt });
                var replaces = record.Issued is { } issued && FitsSettings(issued.Directory, issued.Key) ? issued.RenewalId() : null;
                next = record with { Attempt = attempt with { Order = await client.OrderAsync(record.Host, replaces, stop) } };
            }
        }
        catch (Exception e) when (e is AcmeException or CryptographicException)
        {
            next = Failed(record, e as AcmeException ?? new AcmeException(e.Message));
        }

        if (next == record)
            return;
        await store.WriteAsync(next);
        if (next.Issued != record.Issued || next.Error != record.Error || next.Failures != record.Failures)
            Log(next);
    }

    private async Task<HostCertificate> ContinueAsync(AcmeClient client, HostCertificate record, Attempt attempt, CancellationToken stop)
    {
        var order = await client.ReadAsync<AcmeOrder>(attempt.Order, stop);
        if (order.Status == "valid")
        {
            var issued = IssuedCertificate.Of(await client.DownloadAsync(order, stop), record.Host, attempt, settings.Seal, Now);
            _windows.OnIssued(record.Host, isRenewal: record.Issued is not null);
            return new HostCertificate(record.Host, record.Revision) { Issued = issued };
        }

        var challenge = order.Status is "ready" or "processing" ? null : await OpenChallengeAsync(client, order, stop);
        if (order.Status == "ready")
        {
            await RequireServersAsync(record);      // the authority may have reused an earlier validation
            await client.FinalizeAsync(order, record.Host, attempt.Key, stop);
        }
        else if (challenge is { Status: "pending" } && _posted.GetValueOrDefault(record.Host) != attempt.Began)
        {
            if (attempt.Answer is null)
                return record with { Attempt = attempt with { Answer = client.AnswerTo(challenge) } };
            await RequireServersAsync(record);
            await client.ValidateAsync(challenge, stop);
            _posted[record.Host] = attempt.Began;
        }

        var age = Now - attempt.Began;
        if (age > LongestAttempt)
        {
            // An authority that tries a validation again names the reason meanwhile (RFC 8555, section 8.2).
            var reason = challenge?.Error is { } error ? $": {error}" : "";
            throw new AcmeException($"the order is still {order.Status} after {LongestAttempt.TotalMinutes} minutes{reason}");
        }

        _pollAt[record.Host] = Now + client.RetryAfter.Clamp(age / 10, LongestAttempt);
        return record;
    }

    /// <returns>Null when the host is validated.</returns>
    private static async Task<AcmeChallenge?> OpenChallengeAsync(AcmeClient client, AcmeOrder order, CancellationToken stop)
    {
        var authorization = await client.ReadAsync<AcmeAuthorization>(order.Authorizations is [var only] ? only : null, stop);
        var challenge = authorization.Challenges?.FirstOrDefault(each => each?.Type == "http-01");
        if (order.Status != "pending" || authorization.Status is not ("pending" or "valid"))
        {
            throw new AcmeException((challenge?.Error ?? order.Error)?.ToString()
                ?? $"the order is {order.Status}, and its authorization is {authorization.Status}");
        }

        if (authorization.Status == "valid")
            return null;
        return challenge ?? throw new AcmeException("the authority does not offer the challenge http-01");
    }

    private async Task RequireServersAsync(HostCertificate record)
    {
        if (await store.ObstacleAsync(record) is { } obstacle)
            throw new AcmeException(obstacle) { IsPassing = true };
    }

    /// <summary>An order survives a passing failure. Between two orders, the pause doubles from two minutes on.</summary>
    private HostCertificate Failed(HostCertificate record, AcmeException failure)
    {
        var age = Now - record.Attempt?.Began ?? TimeSpan.Zero;
        var continues = failure.IsPassing && record.Attempt?.Order is not null && age + failure.RetryAfter < LongestAttempt;
        var pause = (continues ? age / 4 : OrderBackoff.PauseAfter(record.Failures)).Clamp(PauseInOrder, LongestPause);
        return (continues ? record : record with { Attempt = null, Failures = record.Failures + 1 }) with
        {
            Error = AcmeException.LineOf(failure),
            RetryAt = Now + failure.RetryAfter.Clamp(pause, LongestRetryAfter),
        };
    }
}
