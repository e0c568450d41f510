using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.Moves;
using Actors.Persistence.Projections;
using Akka.Actor;

namespace Actors.Persistence;

/// <summary>Moves all data of a replicated journal into an empty one, which may have another number of groups.</summary>
/// <remarks>
/// Events, snapshots, timers, messages, effects and the receipts of tokens keep their bytes. The target builds indexes again.
/// Offsets and the order between ids are lost. Each call may be repeated, on any node.
/// </remarks>
public static class JournalMove
{
    /// <summary>A slice may report a lag of zero for so long after its last read.</summary>
    private static readonly TimeSpan LagDelay = TimeSpan.FromSeconds(7);

    /// <summary>Copies the events and snapshots that the target lacks, while the application runs. The target serves nobody yet.</summary>
    /// <remarks>It also opens a source that a broken <see cref="CompleteAsync"/> has left closed.</remarks>
    /// <param name="system">The actor system of a node with both plugins.</param>
    /// <param name="to">The plugin id of the target. Its <see cref="ReplicatedJournalOptions.MovesFrom"/> names the source.</param>
    /// <param name="cancellation">Stops the call.</param>
    /// <exception cref="InvalidOperationException">The move is refused. The message says what helps.</exception>
    /// <exception cref="Replication.Operations.OperationFailedException">A group fails, or a later call has taken over.</exception>
    public static async Task PrepareAsync(ActorSystem system, string to, CancellationToken cancellation = default)
    {
        var run = await CreateRunAsync(PartsOf(system), SourceOf(system, to), to).ConfigureAwait(false);
        await run.PrepareAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Prepares, closes the source, copies the rest, opens the target, and deletes the data of the source.</summary>
    /// <remarks>After a failure the source is open again, unless the target has all data. Another call then finishes the move.</remarks>
    /// <inheritdoc cref="PrepareAsync"/>
    public static async Task CompleteAsync(ActorSystem system, string to, CancellationToken cancellation = default)
    {
        var from = SourceOf(system, to);
        var run = await CreateRunAsync(PartsOf(system), from, to).ConfigureAwait(false);
        await run.CompleteAsync(from, stop => AwaitSendersAsync(PartsOf(system), from, stop), cancellation).ConfigureAwait(false);
    }

    private static HostParts PartsOf(ActorSystem system) => HostParts.Of(system ?? throw new ArgumentNullException(nameof(system)));

    private static string SourceOf(ActorSystem system, string to) =>
        new PluginSettings(PartsOf(system).System.Settings.Config).SourceOf(to) ?? throw new InvalidOperationException(
            $"'{to}' is not the target of a move: pass the plugin id of a replicated journal that has MovesFrom");

    private static async Task<MoveRun> CreateRunAsync(HostParts parts, string from, string to)
    {
        var config = parts.System.Settings.Config;
        if (AdaptedTypes(from).Except(AdaptedTypes(to)).FirstOrDefault() is { } type)
            throw new InvalidOperationException($"{to} has no event adapter for {type}: give it those of {from}");

        var source = await GroupsAsync(parts.Journals.DataOf(from)).ConfigureAwait(false);
        var target = await GroupsAsync(parts.Journals.DataOf(to)).ConfigureAwait(false);
        if (source.Names[0] == target.Names[0])
            throw new InvalidOperationException($"{from} and {to} both use group '{source.Names[0]}': give the target its own 'group'");
        return await MoveRun.CreateAsync(source, target).ConfigureAwait(false);

        IEnumerable<string> AdaptedTypes(string plugin) =>
            config.GetConfig($"{plugin}.event-adapter-bindings")?.AsEnumerable().Select(binding => binding.Key) ?? [];
    }

    private static async Task<JournalGroups> GroupsAsync(PluginData plugin)
    {
        await plugin.WriterAsync(id: "").ConfigureAwait(false);     // it stores the number of groups
        await Task.WhenAll(plugin.Known!.Unchecked.Select(MovingGroup.RequireLevelAsync)).ConfigureAwait(false);
        return plugin.Known;
    }

    /// <summary>In the target, all copied events count as having sent their messages.</summary>
    private static async Task AwaitSendersAsync(HostParts parts, string plugin, CancellationToken cancellation)
    {
        var harmless = parts.Plan.Features.OfType<IDeclaresProjection>().Where(each => !each.CanSend).Select(each => each.ProjectionName);
        var limit = new PluginSettings(parts.System.Settings.Config).TimeoutOf(plugin);
        for (var waited = TimeSpan.Zero; parts.ProjectionAdmins.Find() is { } admin; waited += LagDelay)
        {
            var all = await admin.ListAsync(cancellation).ConfigureAwait(false);
            var senders = all.Where(each => Source.PluginIn(each.Source) == plugin).ExceptBy(harmless, each => each.Name);
            if (senders.FirstOrDefault(each => waited == TimeSpan.Zero || !each.Slices.All(HasCaughtUp)) is not { } behind)
                return;
            if (waited > limit)
                throw new InvalidOperationException($"projection '{behind.Name}' has not handled all events: see 'actors projections'");
            await Task.Delay(LagDelay, cancellation).ConfigureAwait(false);
        }

        static bool HasCaughtUp(SliceStatus slice) => slice is { State: ProjectionState.Running, IsLagUnknown: false, Lag.Ticks: 0 };
    }
}
