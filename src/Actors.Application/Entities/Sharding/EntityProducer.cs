using System.Diagnostics.CodeAnalysis;
using Actors.EntityRuntime;
using Actors.Persistence;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Event;

namespace Actors;

/// <summary>Creates one entity, again after each restart. Each object has a scope of the services, which ends with it.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "Akka calls Release.")]
internal sealed class EntityProducer<TEntity>(IServiceProvider services, EntityType type, string id) : IIndirectActorProducer
    where TEntity : class
{
    private EntityFactory? _factory;
    private EntityQueue? _queue;

    public Type ActorType => typeof(TEntity).IsSubclassOf(typeof(ActorBase)) ? typeof(TEntity) : typeof(EntityActor);

    public ActorBase Produce()
    {
        _queue ??= WrapMailbox(InternalCurrentActorCellKeeper.Current!);
        _factory?.Dispose();
        _factory = new EntityFactory(services, typeof(TEntity), id, LogStray);
        var entity = _factory.Renew().Instance;
        _queue.Actor = entity as ActorBase ?? Host((DurableEntity)entity, _factory, _queue);
        if (entity is Akka.Persistence.Eventsourced { PersistenceId: { } persistenceId })
            type.NoteIds(persistenceId, id);
        return _queue.Actor;
    }

    public void Release(ActorBase actor) => _factory?.Dispose();

    private void LogStray(string problem, Exception cause) => type.Log.Error(cause, "{0}: {1}", type.NameOf(id), problem);

    private EntityActor Host(DurableEntity entity, EntityFactory factory, EntityQueue queue)
    {
        var host = type.Host!;
        var hosted = host.ClassOf(typeof(TEntity));
        return new EntityActor(new StoredEntity(host, hosted, new EntityObject(host, hosted, factory, entity), id, queue.Self), queue);
    }

    private EntityQueue WrapMailbox(ActorCell cell)
    {
        var mailbox = cell.Mailbox!;
        var queue = new EntityQueue(mailbox.MessageQueue, cell.Self, type, id);
        MailboxQueues.Replace(mailbox, queue);
        type.Passivator?.Add(queue);
        type.Shortcut?.Add(id, queue);
        return queue;
    }
}
