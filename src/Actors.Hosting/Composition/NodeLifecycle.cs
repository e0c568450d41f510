using System.Diagnostics;
using System.Runtime.ExceptionServices;
using Akka;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Starts the features of a <see cref="NodePlan"/> stage by stage, and stops them in the reverse order.</summary>
internal sealed class NodeLifecycle(HostParts parts)
{
    private readonly ILoggingAdapter _log = parts.LogOf<NodeLifecycle>();
    private readonly Lock _startOfNode = new();
    private readonly List<(NodeFeature Feature, StartStep Step)> _pending =
        [.. from feature in parts.Plan.Features from step in feature.Steps orderby step.Stage select (feature, step)];
    private ExceptionDispatchInfo? _failure;
    private volatile bool _hasNode;

    /// <summary>Runs the stages up to <see cref="NodeStage.Replication"/>, once. Any thread may call it, also from those stages.</summary>
    public void StartNode()
    {
        if (_hasNode || _startOfNode.IsHeldByCurrentThread)
            return;
        lock (_startOfNode)
        {
            _failure?.Throw();
            try
            {
                if (_hasNode)
                    return;
                parts.AkkaCheck.Require(parts.Plan.AkkaUses);
                RunAsync((_, stage) => stage <= NodeStage.Replication).GetAwaiter().GetResult();
                _hasNode = true;
            }
            catch (Exception e)
            {
                RefusedStart.Mark(e);
                _failure = ExceptionDispatchInfo.Capture(e);
                throw;
            }
        }
    }

    /// <summary>Runs a feature's step, after all earlier stages. Only the host calls it, for one step after the other.</summary>
    /// <param name="declared">The features up to that one's call. Those of later calls may need a callback of the application.</param>
    public Task StartAsync(NodeFeature feature, NodeStage stage, NodePlan declared)
    {
        StartNode();
        return RunAsync(IsDue);

        bool IsDue(NodeFeature other, NodeStage otherStage)
        {
            if (otherStage != stage)
                return otherStage < stage && declared.Features.Contains(other);

            // Late steps keep their places among the callbacks of the application, because each may need what the other has started.
            return stage < NodeStage.Application || other == feature;
        }
    }

    /// <summary>Adds work for an orderly stop. All work of one phase of Akka's shutdown runs at the same time, for about 5 s.</summary>
    public void OnStop(NodeStage stage, string name, Func<Task> stop) =>
        CoordinatedShutdown.Get(parts.System).AddTask(PhaseOf(stage), name, async () =>
        {
            var time = Stopwatch.StartNew();
            await stop().ConfigureAwait(false);
            _log.Debug("stage {0}: {1} has stopped in {2} ms", stage, name, time.ElapsedMilliseconds);
            return Done.Instance;
        });

    private static string PhaseOf(NodeStage stage) => stage switch
    {
        NodeStage.Active => CoordinatedShutdown.PhaseBeforeServiceUnbind,
        NodeStage.Serving => CoordinatedShutdown.PhaseServiceUnbind,
        NodeStage.Application => CoordinatedShutdown.PhaseBeforeClusterShutdown,
        NodeStage.Persistence => CoordinatedShutdown.PhaseClusterExitingDone,
        NodeStage.Membership or NodeStage.Import => CoordinatedShutdown.PhaseClusterShutdown,
        NodeStage.Replication => CoordinatedShutdown.PhaseBeforeActorSystemTerminate,
        _ => StoreStatePhase.Name,
    };

    private async Task RunAsync(Func<NodeFeature, NodeStage, bool> isDue)
    {
        foreach (var due in _pending.FindAll(each => isDue(each.Feature, each.Step.Stage)))
        {
            _pending.Remove(due);
            var name = KeyedGroup.TextOf(due.Feature.GetType());
            _log.Debug("stage {0}: {1} starts", due.Step.Stage, name);
            var time = Stopwatch.StartNew();
            try
            {
                await due.Step.RunAsync(parts).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                RefusedStart.Mark(e);
                throw;
            }

            _log.Debug("stage {0}: {1} has started in {2} ms", due.Step.Stage, name, time.ElapsedMilliseconds);
        }
    }
}
