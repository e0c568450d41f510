using Actors.Storage;
using Akka.Actor;
using Akka.Event;

namespace Actors.Delivery;

/// <summary>This part handles the consumer's replies, stores them if the inbox is durable, and delivers again what the consumer did not confirm.</summary>
internal sealed partial class DeliveryReceiver
{
    private void OnReply(ConsumerReply m)
    {
        var handover = m.Handover;
        var stream = handover.Stream;
        var (writes, content) = m.Message switch
        {
            Processed processed => (processed.Writes, processed.Reply),
            Confirm => (null, null),
            _ => ((WriteSet?)null, (object?)m.Message),
        };
        if (writes is not null && (_inbox is null || stream.Guarantee is not Guarantee.EffectivelyOnce))
        {
            _log.Error(
                "receiver {0}: the consumer sent state changes with its reply to message {1}, but this link has no durable inbox; "
                + "the message counts as not confirmed",
                _name, handover.Sequence);
            TellNotStored(m, "this link has no durable inbox: it needs a store and EffectivelyOnce");
            return;
        }

        _queue.Answer(handover, Now);
        if (!IsAwaited(handover))
        {
            OnLateReply(m, hasWrites: writes is not null);
            return;
        }

        var (kind, reply) = content is null ? (ResultKind.Confirmed, default) : Encode(content, handover.Sequence);
        Conclude(stream, new Complete(stream.FirstOf(handover.Sequence), handover.Sequence, default), kind, reply, writes);
    }

    private void OnLateReply(ConsumerReply m, bool hasWrites)
    {
        var handover = m.Handover;
        if (!handover.HasExpired && !hasWrites)
            return;     // nothing is lost with it
        var reason = handover switch
        {
            { HasExpired: true } => $"the consumer took longer than {_settings.ConsumerTimeout} (ConsumerTimeout)",
            _ when IsPresent(handover.Stream) => "the message already has a reply",
            _ => "its sender has stopped or was replaced",
        };
        _log.Warning(
            "receiver {0}: the confirmation of message {1} of '{2}' comes too late{3}: {4}",
            _name, handover.Sequence, handover.Stream.Origin, hasWrites ? ", and its changes are not stored" : "", reason);
        if (hasWrites)
            TellNotStored(m, reason);
    }

    private void TellNotStored(ConsumerReply m, string reason)
    {
        var author = m.From is null || m.From.IsNobody() ? _consumer : m.From;
        author.Tell(new NotStored(m.Handover.Message, reason), ActorRefs.NoSender);
    }

    private bool IsAwaited(Handover handover) => IsPresent(handover.Stream) && handover.Stream.Awaits(handover.Sequence);

    private bool IsPresent(InboundStream stream) => _streams.TryGetValue(stream.Origin, out var present) && present == stream;

    private (ResultKind Kind, ReadOnlyMemory<byte> Reply) Encode(object content, long sequence)
    {
        try
        {
            var reply = _codec.Encode(content);
            if (reply.Length <= DeliveryCodec.MaxReplyBytes)
                return (ResultKind.Replied, reply.ToArray());
            _log.Warning("receiver {0}: the reply to message {1} has {2} bytes; the limit is {3}", _name, sequence, reply.Length, DeliveryCodec.MaxReplyBytes);
        }
        catch (Exception e)
        {
            _log.Warning("receiver {0}: the reply to message {1} cannot be sent: {2}", _name, sequence, e.Message);
        }

        return (ResultKind.ReplyLost, default);
    }

    /// <summary>A message has its result. It is finished at once, or after the inbox has stored the result.</summary>
    private void Conclude(InboundStream stream, in Complete message, ResultKind kind, ReadOnlyMemory<byte> reply, WriteSet? writes)
    {
        if (_inbox is null || stream.Guarantee is not Guarantee.EffectivelyOnce)
        {
            Finish(stream, message, kind, reply);
            return;
        }

        if (stream.Awaits(message.Last))
            stream.Store(message.Last);
        writes ??= new WriteSet();
        _inbox.Add(writes, stream, message, kind, reply);
        _storing++;
        _environment.Store!.Writer.Tell(new StoreWrite(writes, Sync: true, Self, new ResultStored(stream, message, kind, reply)), ActorRefs.NoSender);
    }

    private void OnStored(ResultStored m)
    {
        _storing--;
        if (IsPresent(m.Stream))
            Finish(m.Stream, m.Message, m.Kind, m.Reply);
        if (_consumerHasStopped)
            StopWhenStored();
    }

    private void Finish(InboundStream stream, in Complete message, ResultKind kind, ReadOnlyMemory<byte> reply)
    {
        var before = stream.Bytes;
        stream.Finish(message, kind, reply);
        _bytes += stream.Bytes - before;
        OweAck(stream);
        HandOver(stream);
    }

    private void OnConsumerTick()
    {
        var now = Now;
        while (_queue.TakeOverdue(now) is { } overdue)
        {
            if (IsAwaited(overdue))
                OnOverdue(overdue);
        }

        if (_queue.IsEmpty)
            Timers.Cancel(ConsumerTick.Instance);
    }

    // With "effectively once", a message is not delivered again: the consumer may still be processing it.
    private void OnOverdue(Handover overdue)
    {
        var stream = overdue.Stream;
        var sequence = overdue.Sequence;
        if (stream.Guarantee is Guarantee.AtLeastOnce && overdue.Attempt < _settings.MaxDeliveries)
        {
            DeliveryMetrics.Redelivered.Add(1);
            Give(new Handover(stream, sequence, overdue.Message, overdue.Attempt + 1));
            return;
        }

        DeliveryMetrics.DeadLettered.Add(1);
        _log.Warning(
            "receiver {0}: message {1} of '{2}' was given to the consumer {3} times, each for {4}, and not confirmed: it is a dead letter",
            _name, sequence, stream.Origin, overdue.Attempt, _settings.ConsumerTimeout);
        Context.System.EventStream.Publish(new DeadLetter(overdue.Message, Self, _consumer));
        Conclude(stream, new Complete(stream.FirstOf(sequence), sequence, default), ResultKind.DeadLettered, default, null);
    }

    private void OnConsumerStopped()
    {
        _consumerHasStopped = true;
        _owing.RemoveAll(stream => stream.Level is not AckLevel.Processed);     // their last messages may have missed the consumer
        var isShuttingDown = Context.System.TryGetExtension<CoordinatedShutdown>(out var shutdown) && shutdown.ShutdownReason is not null;
        if (!isShuttingDown)
        {
            var fault = $"receiver {_name} stops because its consumer {_consumer.Path} has stopped; senders wait until both start again";
            _health.Report(Self, fault);
            _log.Error("{0}", fault);
        }

        StopWhenStored();
    }

    // A successor that read the inbox earlier would miss results, and their messages would take effect twice.
    private void StopWhenStored()
    {
        if (_storing > 0)
            return;
        OnFlush();
        Context.Stop(Self);
    }

    private void OnStoreFailed(StoreFailed m)
    {
        _log.Error("receiver {0} stops because its inbox failed: {1}. Results of its consumer after the failure are not durable", _name, m.Reason);
        _health.Report(Self, $"receiver {_name} has stopped because its inbox failed: {m.Reason}");
        Context.Stop(Self);
    }
}
