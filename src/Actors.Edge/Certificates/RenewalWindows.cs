using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Actors.Timing;
using Microsoft.Extensions.Logging;

namespace Actors.Edge.Certificates;

/// <summary>Asks the authority when it wants each certificate renewed: ARI, RFC 9773, section 4.</summary>
/// <remarks>Only the chosen time is stored. So a new process asks about all certificates at its start.</remarks>
internal sealed class RenewalWindows(TimeProvider time, ILogger log)
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan UsualPause = TimeSpan.FromHours(6);
    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(1);
    private static readonly Backoff FailureBackoff = new(ShortestPause, UsualPause);

    /// <summary>An authority that wants each new certificate replaced at once must not cause a flood of orders.</summary>
    private static readonly TimeSpan BetweenRenewals = TimeSpan.FromHours(1);

    private readonly Dictionary<string, Schedule> _schedules = [];      // by host

    private DateTimeOffset Now => time.GetUtcNow();

    public bool IsTimeToAsk(string host) => !_schedules.TryGetValue(host, out var schedule) || schedule.AskAt <= Now;

    public void OnIssued(string host, bool isRenewal) => _schedules[host] = new(Now, isRenewal ? Now + BetweenRenewals : default);

    /// <returns>Null if the authority suggests no window.</returns>
    public async Task<DateTimeOffset?> AskAsync(AcmeClient client, string host, IssuedCertificate issued, CancellationToken stop)
    {
        var earlier = _schedules.GetValueOrDefault(host);
        _schedules[host] = new(Now + UsualPause, earlier.Earliest);
        try
        {
            if (issued.RenewalId() is not { } id || await client.RenewalInfoAsync(id, stop) is not { } info)
                return null;
            var pause = client.RetryAfter == TimeSpan.Zero ? UsualPause : client.RetryAfter;
            _schedules[host] = new(Now + pause.Clamp(ShortestPause, LongestPause), earlier.Earliest);

            // Whatever the window is, a tenth of the certificate's time is left for failures.
            var (chosen, latest) = (TimeIn(info.SuggestedWindow, id), issued.Until - (issued.Lifetime() / 10));
            chosen = chosen > earlier.Earliest ? chosen : earlier.Earliest;
            chosen = chosen < latest ? chosen : latest;
            if (chosen != issued.RenewAt && Uri.TryCreate(info.ExplanationUrl, UriKind.Absolute, out var page))
                log.LogWarning("the authority has moved the renewal of {Host}, and explains it at {Page}", host, page.AbsoluteUri);
            return chosen;
        }
        catch (Exception e) when (e is AcmeException or CryptographicException)
        {
            if (e is AcmeException { IsPassing: true, RetryAfter: var wanted })
            {
                var backoff = FailureBackoff.Next(earlier.Backoff);
                _schedules[host] = new(Now + wanted.Clamp(backoff, LongestPause), earlier.Earliest, backoff);
            }

            log.LogInformation("the renewal of {Host} stays at {Time:u}: {Reason}", host, issued.RenewAt, AcmeException.LineOf(e));
            return null;
        }
    }

    /// <summary>A hash spreads certificates over the window. Unlike a random number, it gives each process the same time.</summary>
    private static DateTimeOffset TimeIn(AcmeWindow window, string id)
    {
        var share = BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.ASCII.GetBytes(id))) / (uint.MaxValue + 1.0);
        return window.Start.ToUniversalTime() + ((window.End - window.Start) * share);
    }

    /// <param name="Earliest">For the next renewal.</param>
    /// <param name="Backoff">The pause after the latest of several passing failures.</param>
    private readonly record struct Schedule(DateTimeOffset AskAt, DateTimeOffset Earliest, TimeSpan Backoff = default);
}
