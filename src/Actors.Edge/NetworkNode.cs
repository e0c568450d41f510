using System.Runtime.CompilerServices;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Logging;

namespace Actors.Edge;

/// <summary>The parts that each node of a delivery network has, whether it is an edge or not.</summary>
internal sealed class NetworkNode(NetworkSettings settings, IReplicatedGroup group, IEdgeLinks links, NetworkTime time, ILogger log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public NetworkSettings Settings => settings;
    public IEdgeLinks Links => links;
    public NetworkTime Time => time;
    public ILogger Log => log;
    public Jobs Jobs => field ??= new Jobs(time, Report) { KeepsContext = true };
    public ControlClient Control { get; } = new(group, settings);
    public EdgeWatch Edges { get; } = new(settings, links, time);

    /// <param name="isControl">The node is a member of the control group.</param>
    public void Start(bool isControl)
    {
        // The few nodes that judge roll-outs or are no edges always have fresh reports of all edges.
        if (isControl || settings.Self is null || Edges.All.Count <= ProbeRounds.Size)
        {
            foreach (var edge in Edges.All)
                Repeat(() => Edges.ProbeAsync(edge));
        }
        else
        {
            Repeat(BeginRoundAsync);
        }

        if (isControl)
            Repeat(new RollOuts(Control, Edges, settings, time).LookAsync);
    }

    /// <summary>One edge of each region, for staged settings.</summary>
    public IReadOnlyList<string> FirstEdges() => [.. Edges.All.GroupBy(edge => edge.Address.Region).Select(region => (region.LastOrDefault(edge => edge.IsLive) ?? region.Last()).Name)];

    /// <summary>Waits until each edge has a committed change, or is found to be silent.</summary>
    public Task<Confirmation> ConfirmAsync(Change change) => Confirmation.CollectAsync(change, () => InvalidatedAsync(change), Edges, settings, time);

    /// <summary>Does some work again and again, with a pause in between, until the node stops.</summary>
    public void Repeat(Func<Task> work, int pauses = 1, [CallerArgumentExpression(nameof(work))] string name = "") =>
        Jobs.Repeat(name, pauses * Interval, _ => work());

    /// <summary>Waits for no answer, so that silent edges do not delay the next round.</summary>
    private Task BeginRoundAsync()
    {
        foreach (var edge in Edges.Rounds.Next())
            Jobs.Start(nameof(Edges.ProbeInTurnAsync), _ => Edges.ProbeInTurnAsync(edge));
        return Task.CompletedTask;
    }

    private void Report(string job, Exception failure, bool isPassing) =>
        Log.Log(isPassing ? LogLevel.Debug : LogLevel.Error, failure, "a job of the delivery network failed, and runs again: {Job}", job);

    private async Task<DistributionRecord?> InvalidatedAsync(Change change)
    {
        try
        {
            return change.Invalidation is null ? null : (await Control.FindAsync(change.Invalidation.Distribution)).Distribution;
        }
        catch (OperationFailedException)
        {
            return null;
        }
    }
}
