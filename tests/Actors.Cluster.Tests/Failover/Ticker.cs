using System.Diagnostics;
using System.Globalization;
using Akka.Actor;

namespace Actors.Cluster.Tests.Failover;

/// <summary>A singleton that sends itself ticks. Each instance writes into a file of its own when they were sent and taken.</summary>
/// <remarks>On Linux, all processes have the same <see cref="Stopwatch"/> clock.</remarks>
internal sealed class Ticker : ReceiveActor
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly ICancelable _ticks;

    public Ticker(int node)
    {
        var file = $"n{node}-{Stopwatch.GetTimestamp()}.ticks";
        var self = Self;
        _ticks = Context.System.Scheduler.Advanced
            .ScheduleRepeatedlyCancelable(TimeSpan.Zero, Interval, () => self.Tell(Stopwatch.GetTimestamp()));
        Receive<long>(sent => File.AppendAllText(file, $"{sent} {Stopwatch.GetTimestamp()}\n"));
    }

    /// <summary>The instances that have taken a tick, in the order of their first ones.</summary>
    public static List<Instance> InstancesIn(string folder)
    {
        var instances = new List<Instance>();
        foreach (var file in Directory.GetFiles(folder, "*.ticks"))
        {
            var wholeLines = File.ReadAllText(file).Split('\n')[..^1];
            if (wholeLines.Length > 0)
                instances.Add(new Instance(Path.GetFileName(file), Column(wholeLines[0], 1), Column(wholeLines[^1], 0)));
        }

        return [.. instances.OrderBy(instance => instance.FirstTaken)];

        static long Column(string line, int index) => long.Parse(line.Split(' ')[index], CultureInfo.InvariantCulture);
    }

    /// <summary>The instances that took a tick which was sent when their successor was at work already.</summary>
    /// <remarks>The time of sending counts, because a process can freeze in a handler, and finish it after the thaw.</remarks>
    public static IEnumerable<Instance> Overlapping(List<Instance> instances) =>
        instances.Zip(instances.Skip(1)).Where(pair => pair.First.LastSent > pair.Second.FirstTaken).Select(pair => pair.First);

    protected override void PostStop() => _ticks.Cancel();

    internal sealed record Instance(string File, long FirstTaken, long LastSent);
}
