using System.Diagnostics;
using System.Text;
using Actors.Membership;
using Actors.Replication.Operations;
using Actors.Timing;
using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>One attempt at an effect: it claims the effect, renews the claim while the handler runs, and reports the end.</summary>
/// <param name="group">The group that has offered the effect.</param>
internal sealed class EffectCall(EffectParts parts, GroupId group, byte[] row, EffectOffer offer, long claim)
{
    private const int LongestError = 300;

    private static readonly Backoff Backoff = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    private readonly EffectSettings _settings = parts.Settings;
    private long _heldSince = parts.Time.GetTimestamp();
    private volatile string _whyResultWaits = "";

    /// <summary>The call is cancelled a little before the group may give the effect to another one.</summary>
    private TimeSpan ClaimLeft => (_settings.ClaimTimeout * 0.9) - parts.Time.GetElapsedTime(_heldSince);

    public async Task RunAsync(CancellationToken stop)
    {
        if (!await HoldAsync(StepKind.Claim, BitConverter.GetBytes(offer.Version), stop).ConfigureAwait(false))
            return;
        using var limit = new CancellationTokenSource(_settings.CallTimeout, parts.Time);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, abort.Token);
        var work = WorkAsync(abort, either.Token, stop);
        try
        {
            await RenewAsync(work, stop).ConfigureAwait(false);
        }
        finally
        {
            if (!work.IsCompleted)
                Abort(abort);
        }

        await work.ConfigureAwait(false);
    }

    // CancelAsync would leave the only thread of a simulation.
    private static void Abort(CancellationTokenSource source) => source.Cancel();

    private static byte[] LineOf(Exception failure)
    {
        var cause = failure.GetBaseException();
        return LineOf($"{cause.GetType().Name}: {cause.Message}");
    }

    private static byte[] LineOf(string text) =>
        Encoding.UTF8.GetBytes([.. text.Take(LongestError).Select(c => char.IsControl(c) ? ' ' : c)]);

    /// <summary>Ends with the work, or when the claim is lost.</summary>
    private async Task RenewAsync(Task work, CancellationToken stop)
    {
        while (!await EndsWithinAsync(work, TimeSpan.FromTicks(Math.Max(0, ClaimLeft.Ticks / 4))).ConfigureAwait(false))
        {
            if (!await HoldAsync(StepKind.Renew, Encoding.UTF8.GetBytes(_whyResultWaits), stop).ConfigureAwait(false))
                return;
        }
    }

    private async Task WorkAsync(CancellationTokenSource abort, CancellationToken cancellation, CancellationToken stop)
    {
        var (kind, report) = (StepKind.Fail, new EffectStep(claim, TimeSpan.Zero, "the call was cut off from its group"u8.ToArray()));
        try
        {
            (kind, report) = (StepKind.Complete, report with { Detail = await HandleAsync(cancellation).ConfigureAwait(false) });
        }
        catch (UnusableResultException e)
        {
            parts.LogFailure(offer, e);
            report = new EffectStep(claim, EffectStep.UntilOperator, LineOf(e.Message));
        }
        catch (Exception) when (abort.IsCancellationRequested)
        {
            if (stop.IsCancellationRequested)
                report = report with { Detail = "the node of the call has stopped"u8.ToArray() };
        }
        catch (Exception e)
        {
            var isLate = cancellation.IsCancellationRequested;
            var failure = isLate ? new TimeoutException($"the call took over {_settings.CallTimeout.TotalSeconds} s (CallTimeout)") : e;
            parts.LogFailure(offer, failure);
            report = new EffectStep(claim, _settings.PauseAfter(offer.Attempts + 1), LineOf(failure));
        }

        // A result may still count after a long silence, and then the call need not be repeated.
        for (var pause = Backoff.First; ; pause = Backoff.Next(pause))
        {
            var result = await SendAsync(kind, report).ConfigureAwait(false);
            if (!result.MustWait)
                return;
            _whyResultWaits = $"its result waits: {result.Reason}";
            await parts.Time.PauseAsync(pause, stop).ConfigureAwait(false);
        }
    }

    private async Task<byte[]> HandleAsync(CancellationToken cancellation)
    {
        var span = Tracing.StartOfBacklog("actors.effect", offer.Trace, group)?.SetTag("actors.node", parts.Node.Value);
        Activity.Current = span?.SetTag("actors.attempt", offer.Attempts + 1);
        try
        {
            cancellation.ThrowIfCancellationRequested();
            var result = await parts.Handle(offer, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
            return result.Length <= EffectStep.MaxResultBytes
                ? result
                : throw new UnusableResultException($"the result has {result.Length} bytes; the limit is {EffectStep.MaxResultBytes}");
        }
        catch (Exception e)
        {
            span?.SetStatus(ActivityStatusCode.Error).SetTag("error.type", e.GetType().FullName);
            throw;
        }
        finally
        {
            span?.Stop();
        }
    }

    /// <summary>Takes or renews the claim. False when the group refuses that, or does not answer while the claim lasts.</summary>
    private async Task<bool> HoldAsync(StepKind kind, byte[] detail, CancellationToken stop)
    {
        while (ClaimLeft is { Ticks: > 0 } left && !stop.IsCancellationRequested)
        {
            var sentAt = parts.Time.GetTimestamp();
            var sending = SendAsync(kind, new EffectStep(claim, _settings.ClaimTimeout, detail));
            if (!await EndsWithinAsync(sending, left).ConfigureAwait(false))
                return false;
            var result = await sending.ConfigureAwait(false);
            if (!result.MustWait)
            {
                _heldSince = sentAt;
                return result.Outcome is Outcome.Ok && ClaimLeft > TimeSpan.Zero;
            }

            if (kind is StepKind.Claim && SpaceRule.IsRefusal(result.Outcome, result.Reason))
                return false;       // a full shard must not hold the room of the others
            var pause = TimeSpan.FromTicks(Math.Clamp(ClaimLeft.Ticks / 20, Backoff.First.Ticks / 10, Backoff.Longest.Ticks));
            await parts.Time.PauseAsync(pause, CancellationToken.None).ConfigureAwait(false);
        }

        return false;
    }

    private async Task<bool> EndsWithinAsync(Task task, TimeSpan limit)
    {
        await task.WaitAsync(limit, parts.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private async Task<StepResult> SendAsync(StepKind kind, EffectStep content)
    {
        if (parts.OwnerOf(group, row) is not { } owner)
            return new StepResult(Outcome.Failed);
        var step = new ByteWriter();
        new BacklogStep(kind, row, content.Encode()).Write(step);
        var reply = await owner.SubmitAsync(Operation.BacklogSteps(step.Memory), _settings.ClaimTimeout / 3).ConfigureAwait(false);
        if (reply.Outcome is not Outcome.Ok)
            return new StepResult(reply.Outcome, reply.Error);
        var results = new ByteReader(reply.Payload);
        return StepResult.Read(ref results);
    }
}
