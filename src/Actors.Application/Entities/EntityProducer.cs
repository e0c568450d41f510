using Actors.Durable;
using Actors.Persistence;
using Akka.Actor;
using Akka.Actor.Internal;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Creates one entity, again after each restart. Each instance has a scope of the services, which ends with it.</summary>
internal sealed class EntityProducer<TEntity>(IServiceProvider services, EntityType type, string id) : IIndirectActorProducer
    where TEntity : class
{
    private static readonly Type? IdType = IdTypes.Of(typeof(TEntity));

    private AsyncServiceScope? _scope;
    private EntityQueue? _queue;

    public Type ActorType => typeof(TEntity).IsSubclassOf(typeof(ActorBase)) ? typeof(TEntity) : typeof(EntityActor);

    public ActorBase Produce()
    {
        _queue ??= WrapMailbox(InternalCurrentActorCellKeeper.Current!);
        EndScope();
        _scope = services.CreateAsyncScope();
        try
        {
            object[] arguments = IdType is null ? [] : [IdTypes.Parse(typeof(TEntity).Name, IdType, id)];
            object entity = ActivatorUtilities.CreateInstance<TEntity>(_scope.Value.ServiceProvider, arguments);
            _queue.Actor = entity as ActorBase ?? Host((DurableEntity)entity, _queue);
            return _queue.Actor;
        }
        catch
        {
            EndScope();
            throw;
        }
    }

    public void Release(ActorBase actor) => EndScope();

    private EntityActor Host(DurableEntity entity, EntityQueue queue)
    {
        var host = EntityHost.Of(InternalCurrentActorCellKeeper.Current!.System);
        entity.SetId(id);
        return new EntityActor(new StoredEntity(host, host.ClassOf(typeof(TEntity)), entity, id), queue);
    }

    private EntityQueue WrapMailbox(ActorCell cell)
    {
        var mailbox = cell.Mailbox!;
        var queue = new EntityQueue(mailbox.MessageQueue, cell.Self, type, id);
        MailboxQueues.Replace(mailbox, queue);
        return queue;
    }

    private void EndScope()
    {
        _ = _scope?.DisposeAsync().AsTask();
        _scope = null;
    }
}
