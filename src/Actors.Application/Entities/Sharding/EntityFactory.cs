using System.Collections.Concurrent;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.DependencyInjection;

namespace Actors;

/// <summary>An object of an entity's class, with its scope of the services.</summary>
internal sealed class ScopedEntity(object instance, AsyncServiceScope scope) : IDisposable
{
    public object Instance => instance;

    public DurableEntity Entity => (DurableEntity)instance;

    public void Dispose() => _ = scope.DisposeAsync().AsTask();
}

/// <summary>Creates the objects of one entity, from the start of its actor to the end.</summary>
/// <param name="logStray">See <see cref="DurableEntity.Attach"/>.</param>
internal sealed class EntityFactory(IServiceProvider services, Type type, string id, Action<string, Exception>? logStray = null)
    : IDisposable
{
    private static readonly ConcurrentDictionary<Type, Type?> IdTypeOf = [];

    private readonly Lock _lock = new();
    private ScopedEntity? _current;
    private bool _hasEnded;

    public IServiceProvider Services => services;

    /// <summary>An object that the caller disposes.</summary>
    public ScopedEntity CreateSpare()
    {
        var scope = services.CreateAsyncScope();
        try
        {
            return new ScopedEntity(Create(scope.ServiceProvider), scope);
        }
        catch
        {
            _ = scope.DisposeAsync().AsTask();
            throw;
        }
    }

    /// <summary>Replaces the entity's object, and ends the scope of the one before.</summary>
    /// <exception cref="OperationFailedException">The actor has stopped.</exception>
    public ScopedEntity Renew()
    {
        lock (_lock)
        {
            if (_hasEnded)
                throw new OperationFailedException(Outcome.Unavailable, "the entity has stopped");
            _current?.Dispose();
            _current = null;
            _current = CreateSpare();
            return _current;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _hasEnded = true;
            _current?.Dispose();
            _current = null;
        }
    }

    private object Create(IServiceProvider scope)
    {
        object[] arguments = IdTypeOf.GetOrAdd(type, IdTypes.Of) is { } idType ? [IdTypes.Parse(type.Name, idType, id)] : [];
        var entity = ActivatorUtilities.CreateInstance(scope, type, arguments);
        (entity as DurableEntity)?.Attach(id, logStray);
        return entity;
    }
}
