using System.Diagnostics;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Failover;

/// <summary>The kinds of faults.</summary>
internal enum Fault
{
    /// <summary>kill -9.</summary>
    Kill,

    /// <summary>All its packets are lost, in both directions.</summary>
    Cut,
}

/// <summary>A series of faults on one system.</summary>
/// <param name="System">The name in the catalog.</param>
/// <param name="Victim">The server to hit: the name of one of the system's <see cref="IElectsLeader.Victims"/>.</param>
/// <param name="Fault">The kind of fault.</param>
/// <param name="Times">How often.</param>
/// <param name="Loops">How many programs take the processor meanwhile.</param>
/// <param name="DataFolder">The folder for the servers' data.</param>
/// <param name="Network">The network of the servers. Null for the loopback interface. A cut needs a network.</param>
internal sealed record FaultOrder(string System, string Victim, Fault Fault, int Times, int Loops, string DataFolder, Network? Network);

/// <summary>The result of a <see cref="FaultOrder"/>.</summary>
/// <param name="Version">The server program and its version.</param>
/// <param name="Milliseconds">The time from each fault to the next acknowledged write.</param>
internal sealed record FaultResult(string Version, IReadOnlyList<double> Milliseconds);

/// <summary>Hits a server several times while a client writes to the others. It runs as a separate process, because a cut must be made inside the network's hub.</summary>
internal static class FaultInjector
{
    /// <summary>The hidden command that runs it.</summary>
    public const string Command = "faults";

    private const int ValueBytes = 100;
    private static readonly TimeSpan WriteBeforeFault = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public static async Task<FaultResult> RunAsync(FaultOrder order, CancellationToken cancellation)
    {
        var site = order.Network is { } network ? Site.In(network, Site.Servers, order.DataFolder) : Site.Loopback(order.DataFolder);
        using var system = SystemCatalog.Create<IElectsLeader>(order.System, site);
        await system.StartAsync(cancellation);
        var struck = system.Victims.Single(victim => victim.Name == order.Victim);
        var milliseconds = new List<double>();
        for (var time = 1; time <= order.Times; time++)
        {
            var victim = struck.In(await system.WholeAsync(cancellation));
            var recovery = await StrikeAsync(system, victim, order, cancellation);
            milliseconds.Add(recovery.TotalMilliseconds);
            Report.Progress($"{order.System} {order.Victim} {order.Fault} {time}/{order.Times}: {recovery.TotalMilliseconds:f0} ms");
        }

        return new FaultResult(system.Version, milliseconds);
    }

    private static async Task<TimeSpan> StrikeAsync(IElectsLeader system, int victim, FaultOrder order, CancellationToken cancellation)
    {
        var survivors = Enumerable.Range(0, system.Servers.Count).Where(s => s != victim);
        await using var client = await LoadClients.ConnectAsync(system.TargetAt(survivors, Operation.Write), ValueBytes);
        await using var probe = new WriteProbe(client);
        await probe.AcknowledgedAfterAsync(Stopwatch.GetTimestamp()).WaitAsync(Limit, cancellation);
        using var loops = new BusyLoops(order.Loops);
        // Wait up to a quarter longer, so that faults and heartbeats do not stay in step.
        await Task.Delay(WriteBeforeFault * (1 + Random.Shared.NextDouble() / 4), cancellation);

        var fault = Stopwatch.GetTimestamp();
        Strike();
        // Only writes sent when the fault was complete count: an earlier one may have been acknowledged before it.
        var acknowledged = probe.AcknowledgedAfterAsync(Stopwatch.GetTimestamp());
        try
        {
            return Stopwatch.GetElapsedTime(fault, await acknowledged.WaitAsync(Limit, cancellation));
        }
        catch (TimeoutException)
        {
            throw new BenchmarkException($"{order.System}: no write acknowledged within {Limit.TotalSeconds} s of the fault");
        }
        finally
        {
            Undo();
        }

        void Strike()
        {
            if (order.Fault == Fault.Kill)
                system.Servers[victim].Kill();
            else
                order.Network!.Cut(victim + 1);
        }

        void Undo()
        {
            if (order.Fault == Fault.Kill)
                system.Servers[victim].Start();
            else
                order.Network!.Heal(victim + 1);
        }
    }
}
