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
/// <param name="create">Calls the constructor with the services of a scope.</param>
internal sealed class EntityFactory(IServiceProvider services, Func<IServiceProvider, object> create) : IDisposable
{
    private readonly Lock _lock = new();
    private ScopedEntity? _current;
    private bool _hasEnded;

    /// <summary>An object that the caller disposes.</summary>
    public ScopedEntity CreateSpare()
    {
        var scope = services.CreateAsyncScope();
        try
        {
            return new ScopedEntity(create(scope.ServiceProvider), scope);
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
}
