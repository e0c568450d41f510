using System.Diagnostics.CodeAnalysis;
using System.Text;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed;
using Actors.Typed.Messaging;
using Akka.Event;
using Akka.Hosting;

namespace Actors.EntityRuntime;

/// <summary>Lets a handler carry out the effects of entities. The journal's leader may lack it, so a member fetches them.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no wait handle.")]
internal sealed class EntityEffects(Type handler, HostedClass entity, EffectSettings? settings)
    : EffectFeature(handler, entity.Name, settings)
{
    /// <summary>An effect that has waited so long for the worker is left to the feed's next pass.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(2);

    /// <summary>The worker remembers one waiting caller.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    public override void Configure(AkkaConfigurationBuilder akka) => NodeRole.Add(akka, DueFeed.RoleOf(DueKind.Effect, entity.Name));

    protected override (Type Effect, Type Command, IValueCodec Codec) ContractOf(HostParts parts)
    {
        var effect = entity.Class.EffectType ?? throw Wrong($"{entity.Class.Type.Name} emits no effects: use Entity<TState, TEffect>");
        var results = Handler.GetInterfaces().Where(each => each.GenericTypeArguments is [var first, _] && first == effect);
        var result = results.FirstOrDefault()?.GenericTypeArguments[1] ?? typeof(object);
        var host = parts.Entities;
        var mayBeHandled = UnionType.CasesOf(result).SelectMany(host.Upgrades.ChainFrom)
            .Any(type => entity.Class.Messages.Any(message => message.IsAssignableTo(type) || type.IsAssignableTo(message)));
        return mayBeHandled
            ? (effect, result, host.Messages)
            : throw Wrong($"{entity.Class.Type.Name} has no handler for its result: implement IHandles<{result.Name}>");
    }

    protected override EffectWorker? StartWorker(HostParts parts, Func<EffectOffer, CancellationToken, Task<byte[]>> handle)
    {
        var host = parts.Entities;
        if (!host.EffectOwners.Add(entity.Name))
            return null;
        var node = parts.Host.Node;
        var failures = new ExceptionLog(parts.Clock, Logging.GetLogger(parts.System, Handler));
        var effects = new EffectParts(entity.Name, Settings, (offer, stop) => HandleStampedAsync(handle, offer, stop))
        {
            Node = node.Id,
            Time = node.Time,
            OwnerOf = (group, _) => node.ClientOf(group).Operations,
            LogFailure = (offer, failure) => failures.WriteOfEffect(entity.Name, offer.Attempts + 1, failure),
        };
        var worker = new EffectWorker(effects, node.Jobs.Part(), Random.Shared);
        DueFeed.Start(host, DueKind.Effect, entity.Name, (journal, id, stop) => OfferAsync(worker, journal, id, stop));
        return worker;
    }

    private static async Task<byte[]> HandleStampedAsync(
        Func<EffectOffer, CancellationToken, Task<byte[]>> handle, EffectOffer offer, CancellationToken stop)
    {
        var (stamp, effect) = PayloadStamp.Split(offer.Value);
        CallerContext.Parse(stamp.Context).MakeCurrent();
        var result = await handle(offer with { Value = effect.ToArray() }, stop).ConfigureAwait(false);
        return stamp.AddTo(result).ToArray();
    }

    private async Task OfferAsync(EffectWorker worker, EntityJournal journal, string id, CancellationToken stop)
    {
        var persistenceId = entity.PersistenceIdOf(id);
        var offer = await journal.FindEffectAsync(persistenceId).ConfigureAwait(false);
        if (offer is null || !await _turn.WaitAsync(WaitLimit, stop).ConfigureAwait(false))
            return;
        try
        {
            byte[] row = [.. EntitySpace.PrefixOf(Encoding.UTF8.GetBytes(persistenceId)), .. RowKeys.EffectHead];
            while (true)
            {
                var room = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                if (worker.TryStart(journal.Events.Group.Id, row, offer with { ShardKey = id }, room.SetResult))
                    return;
                await room.Task.WaitAsync(WaitLimit, stop).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }
}
