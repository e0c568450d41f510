using Actors.Persistence;
using Akka.Actor;
using Akka.Actor.Internal;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>Creates one entity, again after each restart. Each instance has a scope of the services, which ends with it.</summary>
internal sealed class EntityProducer<TEntity>(IServiceProvider services, EntityType type, string id) : IIndirectActorProducer
    where TEntity : ActorBase
{
    private static readonly bool TakesId = typeof(TEntity).GetConstructors()
        .SelectMany(constructor => constructor.GetParameters()).Any(parameter => parameter.ParameterType == typeof(string));

    private AsyncServiceScope? _scope;
    private EntityQueue? _queue;

    public Type ActorType => typeof(TEntity);

    public ActorBase Produce()
    {
        _queue ??= WrapMailbox(InternalCurrentActorCellKeeper.Current!);
        EndScope();
        _scope = services.CreateAsyncScope();
        try
        {
            _queue.Actor = ActivatorUtilities.CreateInstance<TEntity>(_scope.Value.ServiceProvider, TakesId ? [id] : []);
            return _queue.Actor;
        }
        catch
        {
            EndScope();
            throw;
        }
    }

    public void Release(ActorBase actor) => EndScope();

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
