using System.Diagnostics;
using Actors.Replication.Operations;
using static Actors.Cluster.Tests.MarketProgram;

namespace Actors.Cluster.Tests;

internal enum Errand { Read, LargeRead, Write, NewEntity, SlowEntity }

/// <param name="Mix">Each call draws one of these.</param>
/// <param name="Callers">Each waits for its answer before its next call. With 0, the calls come at the <paramref name="Rate"/>.</param>
/// <param name="Rate">Calls a second.</param>
/// <param name="Cancels">The share of calls whose caller leaves after a moment.</param>
internal sealed record Load(int Seed, double Seconds, Errand[] Mix, int Callers = 0, double Rate = 0, double Cancels = 0);

/// <summary>The calls with one outcome, and their times in milliseconds.</summary>
internal sealed record Outcomes(int Count, double Median, double P99, double Max);

/// <param name="Served">Those that were answered before the load had ended.</param>
/// <param name="Others">The number of each other outcome. <see cref="Crowd.Wrong"/> is a reply to another request.</param>
internal sealed record LoadReport(
    int Offered, Outcomes Served, Dictionary<Errand, int> ServedErrands, Outcomes Refused, int Late, Dictionary<string, int> Others);

/// <summary>Calls entities inside the process, because a web client on the same machine would take most of its processor time.</summary>
internal sealed class Crowd(Entities<IStall> stalls, Load load)
{
    public const string Wrong = "wrong reply";
    public const string Cancelled = "cancelled";

    private const int KnownStalls = 1_000;
    private const int LargeBytes = 100_000;

    private readonly Lock _lock = new();
    private readonly Random _random = new(load.Seed);
    private readonly Stopwatch _time = Stopwatch.StartNew();
    private readonly List<float> _served = [];
    private readonly List<float> _refused = [];
    private readonly Dictionary<Errand, int> _servedErrands = [];
    private readonly Dictionary<string, int> _others = [];
    private int _offered;
    private int _ended;
    private int _late;

    private bool IsOver => _time.Elapsed.TotalSeconds >= load.Seconds;

    public async Task<LoadReport> RunAsync()
    {
        if (load.Callers > 0)
            await Task.WhenAll(Enumerable.Range(0, load.Callers).Select(_ => Task.Run(CallInTurnAsync)));
        else
            await Task.Factory.StartNew(CallAtRate, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        while (Volatile.Read(ref _ended) < _offered)
            await Task.Delay(20);
        return new LoadReport(_offered, OutcomesOf(_served), _servedErrands, OutcomesOf(_refused), _late, _others);
    }

    private static Outcomes OutcomesOf(List<float> times)
    {
        times.Sort();
        return new Outcomes(times.Count, At(0.5), At(0.99), At(1));

        double At(double share) => times.Count == 0 ? 0 : Math.Round(times[(int)(share * (times.Count - 1))], 1);
    }

    private static bool Answers(Slip slip, string stall, long number, Errand errand) =>
        (slip.Stall, slip.Number, slip.Body.Length) == (stall, number, errand is Errand.LargeRead ? LargeBytes : 1)
        && !slip.Body.AsSpan().ContainsAnyExcept(LetterOf(number));

    private async Task CallInTurnAsync()
    {
        do
        {
            await CallAsync();
        }
        while (!IsOver);
    }

    private void CallAtRate()
    {
        for (; !IsOver; Thread.Sleep(2))
        {
            for (var due = load.Rate * _time.Elapsed.TotalSeconds; _offered < due && !IsOver;)
                _ = CallAsync();
        }
    }

    private async Task CallAsync()
    {
        var (errand, stall, number, cancels) = Draw();
        using var browser = cancels ? new CancellationTokenSource(TimeSpan.FromMilliseconds(20)) : null;
        var start = _time.Elapsed;
        IRequest<Slip> request = errand switch
        {
            Errand.Read => new Look(number),
            Errand.LargeRead => new Browse(number, LargeBytes),
            Errand.SlowEntity => new Haggle(number),
            _ => new Purchase(number),
        };
        var call = stalls[stall].Ask(request, browser?.Token ?? default);
        await ((Task)call).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isRight = call.IsCompletedSuccessfully && Answers(await call, stall, number, errand);
        Count(call, errand, isRight, (float)(_time.Elapsed - start).TotalMilliseconds);
    }

    private (Errand Errand, string Stall, long Number, bool Cancels) Draw()
    {
        lock (_lock)
        {
            var errand = load.Mix[_random.Next(load.Mix.Length)];
            _offered++;
            var stall = errand switch
            {
                Errand.NewEntity => $"new-{load.Seed}-{_offered}",
                Errand.SlowEntity => "slow",
                _ => $"known-{_random.Next(KnownStalls)}",
            };
            return (errand, stall, _random.NextInt64(), _random.NextDouble() < load.Cancels);
        }
    }

    private void Count(Task call, Errand errand, bool isRight, float milliseconds)
    {
        var failure = call.Exception?.InnerException;
        lock (_lock)
        {
            if (isRight && IsOver && load.Callers == 0)
            {
                _late++;
            }
            else if (isRight)
            {
                _served.Add(milliseconds);
                _servedErrands[errand] = _servedErrands.GetValueOrDefault(errand) + 1;
            }
            else if (failure is EntityFailedException { NotApplied: true } or OperationFailedException { NotApplied: true })
            {
                _refused.Add(milliseconds);
            }
            else
            {
                var outcome = call.IsCanceled ? Cancelled : failure?.GetType().Name ?? Wrong;
                _others[outcome] = _others.GetValueOrDefault(outcome) + 1;
            }

            _ended++;
        }
    }
}
