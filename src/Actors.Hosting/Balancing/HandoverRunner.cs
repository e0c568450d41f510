using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Runs the <see cref="RangeMover"/> of a keyspace while there are hand-overs, on the node that leads the group with the maps.</summary>
internal sealed class HandoverRunner(IReplication replication, Keyspace keyspace, RangeMover mover, ILoggingAdapter log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken end)
    {
        for (; !end.IsCancellationRequested; await Task.Delay(Interval, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing))
        {
            if (keyspace.Map?.Moves.Any(move => move.IsUnderWay) is true)
                _ = MoveAsync();        // a new hand-over does not wait for the others
        }
    }

    private async Task MoveAsync()
    {
        try
        {
            if (await ShardBalancer.LeadsMapsAsync(replication).ConfigureAwait(false) && await keyspace.Table!.LossAsync().ConfigureAwait(false) <= keyspace.Map!.LossAt)
                await mover.RunAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationFailedException or MalformedException or KeyNotFoundException or InvalidOperationException)
        {
            log.Warning("keyspace '{0}': no range can be handed over now: {1}", keyspace.Name, e.Message);
        }
    }
}
