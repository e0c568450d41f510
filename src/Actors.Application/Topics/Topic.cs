using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Actors.Broadcast;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Wire;

namespace Actors;

/// <summary>A message of a topic, or the news that this listener may have missed some.</summary>
/// <param name="Message">Null for a gap.</param>
public readonly record struct TopicItem<TMessage>(TMessage? Message) where TMessage : class
{
    /// <summary>True when messages may be missing here. Read again what they would have told you.</summary>
    [MemberNotNullWhen(false, nameof(Message))]
    public bool IsGap => Message is null;
}

/// <summary>Publish and subscribe between all nodes and clients. Add it with <c>AddTopic</c>, and ask the services for it.</summary>
/// <typeparam name="TMessage">A type with a <see cref="NameAttribute"/>, or the base type of several.</typeparam>
public sealed class Topic<TMessage> where TMessage : class
{
    private readonly TopicFeature _topic;
    private readonly NamedCodec _codec;
    private readonly WebServerStop _webServerStop;

    internal Topic(TopicFeature topic, NamedCodec codec, WebServerStop webServerStop)
    {
        _topic = topic;
        _codec = codec;
        _webServerStop = webServerStop;
    }

    /// <summary>Sends a message to all listeners, also to those of this process.</summary>
    /// <exception cref="ArgumentException">The message has no declared name.</exception>
    /// <exception cref="OperationFailedException">It was not sent, or with the outcome Unknown, perhaps.</exception>
    public async Task PublishAsync(TMessage message, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(message);
        cancellation.ThrowIfCancellationRequested();
        var end = await _topic.Started.WaitAsync(cancellation).ConfigureAwait(false);
        await end.PublishAsync(Encode(message), cancellation).ConfigureAwait(false);
    }

    /// <summary>The messages from this call on. It ends with the cancellation or with the actor system.</summary>
    /// <remarks>
    /// The stream holds no messages until its loop begins. A second loop over it hears those from its own start on. A loop in a web request
    /// ends a second after the host has begun to stop.
    /// </remarks>
    public IAsyncEnumerable<TopicItem<TMessage>> ListenAsync(CancellationToken cancellation = default) =>
        ReadAsync(new LoopStart(() => _topic.Present), cancellation);

    private async IAsyncEnumerable<TopicItem<TMessage>> ReadAsync(LoopStart start, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var after = start.Take();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var atHostStop = _webServerStop.Register(stop);
        await foreach (var payload in _topic.ListenAsync(after, stop.Token).ConfigureAwait(false))
        {
            var item = new TopicItem<TMessage>(payload.IsEmpty ? null : Decode(payload));
            if (item.IsGap)
                _topic.CountGap();
            yield return item;
        }

        cancellation.ThrowIfCancellationRequested();
    }

    private ReadOnlyMemory<byte> Encode(TMessage message)
    {
        try
        {
            using (new EncodingLimit(BroadcastSettings.MaxMessageBytesLimit))
                return _codec.Encode(message);
        }
        catch (EncodingLimitException e)
        {
            throw new OperationFailedException(Outcome.TooLarge, $"the {message.GetType().Name} was not published: {e.Message}");
        }
    }

    // Each listener gets its own object, because it may change it.
    private TMessage? Decode(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return (TMessage)_codec.Decode(payload);
        }
        catch (Exception e) when (e is SerializationException or MalformedException or InvalidCastException)
        {
            _topic.WarnOfUnreadable(e);
            return null;
        }
    }
}
