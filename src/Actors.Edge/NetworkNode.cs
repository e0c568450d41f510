using System.Runtime.CompilerServices;
using Actors.Clustering;
using Actors.Edge.Control;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Logging;

namespace Actors.Edge;

/// <summary>The parts that each node of a delivery network has, whether it is an edge or not.</summary>
internal sealed class NetworkNode
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ClusterNode _cluster;
    private readonly IReplicatedGroup _group;

    /// <param name="group">The control group.</param>
    public NetworkNode(
        NetworkSettings settings, ClusterNode cluster, IReplicatedGroup group, IEdgeLinks links, NetworkTime time, ILogger log)
    {
        (Settings, _cluster, _group, Links, Time, Log) = (settings, cluster, group, links, time, log);
        Jobs = new Jobs(time, Report) { KeepsContext = true };
        Roster = new Roster(settings, cluster.Root, time);
        Edges = new EdgeWatch(settings, Roster, links, time);
    }

    /// <summary>As in the configuration. <see cref="Roster"/> has the present edges.</summary>
    public NetworkSettings Settings { get; }

    public IEdgeLinks Links { get; }
    public NetworkTime Time { get; }
    public ILogger Log { get; }
    public Jobs Jobs { get; }
    public Roster Roster { get; }
    public EdgeWatch Edges { get; }
    public ControlClient Control => new(_group, Roster.Network);

    /// <summary>The node is a member of the control group now.</summary>
    public bool IsControl =>
        (_cluster.Root?.Local.HoldersOf(_group.Id) ?? _cluster.SettingsOf(_group.Id)?.InitialMembers ?? []).Contains(_cluster.Id);

    /// <summary>The few nodes that judge roll-outs or are no edges always have fresh reports of all edges, and probe them.</summary>
    public bool WatchesAll => IsControl || Settings.Self is null;

    public void Start()
    {
        Repeat(BeginRoundAsync);
        Repeat(ProbeAddressesAsync, pauses: 2);
        RepeatAsControl(new RollOuts(Control, Roster, Edges, Settings, Time).LookAsync);
    }

    /// <summary>One edge of each region, for staged settings.</summary>
    /// <exception cref="OperationFailedException">No edge is known. An empty list would give the settings to all at once.</exception>
    public IReadOnlyList<string> FirstEdges()
    {
        var regions = Edges.All.Where(edge => !edge.Address.IsLeaving).GroupBy(edge => edge.Address.Region).ToList();
        return regions.Count > 0
            ? regions.ConvertAll(region => (region.LastOrDefault(edge => edge.TakesWork) ?? region.Last()).Name)
            : throw new OperationFailedException(
                Outcome.Unavailable, $"{Settings.Node} knows no edge that could try the settings: start one, or use --roll-out now");
    }

    /// <summary>Waits until each edge has a committed change, or is found to be silent.</summary>
    public Task<Confirmation> ConfirmAsync(Change change) => Confirmation.CollectAsync(change, () => InvalidatedAsync(change), this);

    /// <summary>Does some work again and again, with a pause in between, until the node stops.</summary>
    public void Repeat(Func<Task> work, int pauses = 1, [CallerArgumentExpression(nameof(work))] string name = "") =>
        Jobs.Repeat(name, pauses * Interval, _ => work());

    /// <summary>As <see cref="Repeat"/>, while the node is a member of the control group.</summary>
    public void RepeatAsControl(Func<Task> work, [CallerArgumentExpression(nameof(work))] string name = "") =>
        Repeat(() => IsControl ? work() : Task.CompletedTask, name: name);

    /// <summary>Waits for no answer, so that silent edges do not delay the next round.</summary>
    private Task BeginRoundAsync()
    {
        foreach (var edge in Edges.Rounds.Next(Edges.All, asksAll: WatchesAll))
            Jobs.Start(nameof(Edges.ProbeInTurnAsync), _ => Edges.ProbeInTurnAsync(edge));
        return Task.CompletedTask;
    }

    private Task ProbeAddressesAsync()
    {
        if (WatchesAll)
            return Task.WhenAll(Edges.All.Where(edge => edge.TakesWork).Select(Edges.ProbeAddressesAsync));
        foreach (var edge in Edges.All)
            edge.Probes = [];       // the control group may have moved away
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
