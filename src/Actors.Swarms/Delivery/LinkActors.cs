using System.Globalization;
using System.Text;
using Actors.Delivery;
using Actors.Storage;
using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Actors.Swarms;

/// <summary>Sends the messages of one incarnation, in bursts and one by one, and records the answers.</summary>
internal sealed class LinkProducer(LinkRecord record, LinkPlan plan, Random random, IActorRef link) : UntypedActor, IWithTimers
{
    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Pause();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case "send":
                for (var i = random.Next(4) == 0 ? random.Next(40) : 1; i > 0 && record.Sent < plan.Messages; i--)
                {
                    var content = record.NextContent();
                    link.Tell(new Send(content, record.Sent));
                }

                if (record.Sent < plan.Messages)
                    Pause();
                break;
            case DeliveryOutcome outcome:
                record.OnOutcome(outcome);
                break;
        }
    }

    private void Pause() => Timers.StartSingleTimer("send", "send", TimeSpan.FromMilliseconds(1 + random.Next(200)));
}

/// <summary>Confirms its messages with or without a reply, at once, later or never. With a store, it records the processed messages there.</summary>
/// <remarks>It may be slow, throw or stop. It uses one set of writes for all its replies.</remarks>
internal sealed class LinkConsumer : UntypedActor, IWithTimers
{
    private readonly DeliverySwarm _swarm;
    private readonly Random _random;
    private readonly bool _isDurable;
    private readonly Queue<Later> _jobs = [];
    private readonly WriteSet _writes = new();
    private int _count;
    private int _late;

    public LinkConsumer(DeliverySwarm swarm, Random random, IStore? store)
    {
        (_swarm, _random, _isDurable) = (swarm, random, store is not null);

        // Changes that were not stored leave gaps between the keys.
        if (store?.Scan(Table.State, LedgerKey(0), LedgerKey(int.MaxValue)).LastOrDefault().Key is { } last)
            _count = int.Parse(last.AsSpan(last.Length - 10), CultureInfo.InvariantCulture) + 1;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static string ReplyTo(string content) => $"re:{content}";

    /// <summary>What a consumer with a store has processed, in order.</summary>
    public static List<string> ReadLedger(IStore store) => Texts(store.Scan(Table.State, LedgerKey(0), LedgerKey(int.MaxValue)));

    public static List<string> ReadLedger(SimDisk disk) => Texts(disk.Scan(Table.State, LedgerKey(0), LedgerKey(int.MaxValue)));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Later later: Confirm(later.Content, later.ReplyTo); break;
            case JobDone: FinishJob(); break;
            case string when _swarm.StopsConsumer(_random): Context.Stop(Self); break;
            case string when Sender.IsNobody(): break;
            case string when _random.NextDouble() < _swarm.Plan.Silent:
                if (_random.Next(4) == 0)
                    throw new InvalidOperationException("the consumer fails on purpose, and restarts");
                break;
            case string content when _swarm.Plan.JobTime > TimeSpan.Zero:
                _jobs.Enqueue(new Later(content, Sender));
                if (_jobs.Count == 1)
                    StartJob();
                break;
            case string content when !_isDurable && _random.Next(10) == 0:
                Timers.StartSingleTimer(++_late, new Later(content, Sender), TimeSpan.FromMilliseconds(_random.Next(300)));
                break;
            case string content: Confirm(content, Sender); break;
        }
    }

    private void StartJob() => Timers.StartSingleTimer("job", new JobDone(), _swarm.Plan.JobTime);

    private void FinishJob()
    {
        var job = _jobs.Dequeue();
        Confirm(job.Content, job.ReplyTo);
        if (_jobs.Count > 0)
            StartJob();
    }

    private void Confirm(string content, IActorRef replyTo)
    {
        object? reply = _random.Next(2) == 0 ? ReplyTo(content) : null;
        _swarm.RecordOf(content)?.OnConfirmed(content);
        if (!_isDurable)
        {
            replyTo.Tell(reply ?? Actors.Delivery.Confirm.Instance, Self);
            return;
        }

        _writes.Clear();
        _writes.Put(Table.State, LedgerKey(_count++), Encoding.UTF8.GetBytes(content));
        replyTo.Tell(new Processed(_writes, reply), Self);
    }

    private static byte[] LedgerKey(int number) => ReliableDelivery.StateKey(DeliverySwarm.InboxName, Encoding.ASCII.GetBytes(number.ToString("D10", CultureInfo.InvariantCulture)));

    private static List<string> Texts(IEnumerable<KeyValuePair<byte[], byte[]>> pairs) => [.. pairs.Select(pair => Encoding.UTF8.GetString(pair.Value))];

    private sealed record Later(string Content, IActorRef ReplyTo);

    private sealed record JobDone;
}

/// <summary>Starts a consumer and its receiver again, a while after the receiver has followed its consumer and stopped.</summary>
internal sealed class LinkSupervisor(DeliverySwarm swarm, IActorRef receiver, Func<IActorRef> start, Random random)
    : UntypedActor, IWithTimers
{
    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Context.Watch(receiver);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Terminated when swarm.ConsumerHasStopped:
                Timers.StartSingleTimer("start", "start", TimeSpan.FromMilliseconds(1 + random.Next(1000)));
                break;
            case "start":
                Context.Watch(start());
                break;
        }
    }
}

/// <summary>Takes texts, and encodes them all into one buffer.</summary>
internal sealed class ReusingCodec : IPayloadCodec
{
    private readonly byte[] _buffer = new byte[1024];

    public ReadOnlyMemory<byte> Encode(object message) => _buffer.AsMemory(0, Encoding.UTF8.GetBytes((string)message, _buffer));

    public object Decode(ReadOnlyMemory<byte> payload) => PayloadCodec.Text.Decode(payload);
}

/// <summary>The mailbox of the consumer. It records each message that is put into it, because "delivered" means exactly that.</summary>
internal sealed class WatchedMailbox(IActorRef consumer, IActorRefProvider provider, DeliverySwarm swarm) : MinimalActorRef
{
    public override ActorPath Path => consumer.Path;

    public override IActorRefProvider Provider => provider;

    public override void SendSystemMessage(ISystemMessage message) => ((IInternalActorRef)consumer).SendSystemMessage(message);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is string content)
            swarm.OnDelivered(content);
        consumer.Tell(message, sender);
    }
}
