using Actors.Replication;

namespace Actors;

/// <summary>An <see cref="Entity{TState}"/> answers this request. It may also come as a message or a timer.</summary>
public interface IHandles<TRequest, TReply> where TRequest : IRequest<TReply>
{
    /// <summary>The reply leaves when all changes are stored. After an exception, none is.</summary>
    /// <exception cref="CommandRejectedException">Refuses the request. The caller gets the message.</exception>
    TReply Handle(TRequest request);
}

/// <summary>An <see cref="Entity{TState}"/> handles this message, timer or result of an effect.</summary>
public interface IHandles<TMessage>
{
    /// <summary>After an exception nothing is stored. A message then returns to its sender, and a timer is parked.</summary>
    void Handle(TMessage message);
}

/// <summary>As <see cref="IHandles{TRequest, TReply}"/>. The entity's next request waits for the task.</summary>
public interface IHandlesAsync<TRequest, TReply> where TRequest : IRequest<TReply>
{
    /// <inheritdoc cref="IHandles{TRequest, TReply}.Handle"/>
    Task<TReply> HandleAsync(TRequest request);
}

/// <summary>As <see cref="IHandles{TMessage}"/>. The entity's next request waits for the task.</summary>
public interface IHandlesAsync<TMessage>
{
    /// <inheritdoc cref="IHandles{TMessage}.Handle"/>
    Task HandleAsync(TMessage message);
}
