using System.IO.Hashing;
using System.Text;
using Akka.Actor;

namespace Actors.Replication;

/// <summary>Keeps the large answers of one node while their clients fetch them. So all parts come from one run of the query.</summary>
internal sealed class AnswerServer(ReplicationEnvironment environment) : UntypedActor, IWithTimers
{
    public const int MaxKeptBytes = 64 << 20;

    private const string Name = "answers";

    /// <summary>An answer is dropped when no part of it was asked for in this time.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<UInt128, ReadOnlyMemory<byte>> _answers = [];
    private int _keptBytes;

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The server of a node, which starts on first use.</summary>
    public static IActorRef Of(IActorContext node, ReplicationEnvironment environment)
    {
        var server = node.Child(Name);
        return server.IsNobody() ? node.ActorOf(LocalProps.Create(() => new AnswerServer(environment)), Name) : server;
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LargeAnswer m:
                var reply = m.Message.Items[0];
                Send(m.Client, m.Message with { Items = [reply with { Result = Offer(m.Client, reply) }] });
                break;
            case FetchAnswer { Offset: FetchAnswer.Release } m: Drop(m.Id); break;
            case FetchAnswer m: Send(m.ReplyTo, new AnswerPart(m.Group, m.Id, m.Offset, PartOf(m.Id, m.Offset))); break;
            case Expired m: Drop(m.Id); break;
            default: Unhandled(message); break;
        }
    }

    private Applied Offer(string client, Reply reply)
    {
        var answer = reply.Result.Payload;
        if (answer.Length > LargeAnswer.MaxBytes)
            return Refusal(Outcome.TooLarge, $"is over the limit of {LargeAnswer.MaxBytes}: ask for it in pages");

        // Copies of a read share an equal answer. An id never names other bytes, not even after a restart.
        var read = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(client), reply.Sequence);
        var id = XxHash128.HashToUInt128(answer.Span, (long)read);
        var isFull = _keptBytes + answer.Length > MaxKeptBytes;
        if (isFull && !_answers.ContainsKey(id))
            return Refusal(Outcome.Overloaded, $"finds no room while {environment.Node} sends other large answers: try again later");
        if (_answers.TryAdd(id, answer))
            _keptBytes += answer.Length;
        KeepLonger(id);
        return new AnswerOffer(environment.Node, environment.Node, id, answer.Length).ToResult(reply.Result.Index);

        Applied Refusal(Outcome outcome, string reason) => new(outcome, default, 0, $"the answer of {answer.Length} bytes {reason}");
    }

    private ReadOnlyMemory<byte> PartOf(UInt128 id, int offset)
    {
        if (!_answers.TryGetValue(id, out var answer) || offset < 0 || offset >= answer.Length)
            return default;
        KeepLonger(id);
        return answer.Slice(offset, Math.Min(LargeAnswer.PartBytes, answer.Length - offset));
    }

    private void KeepLonger(UInt128 id) => Timers.StartSingleTimer(id, new Expired(id), IdleTimeout);

    private void Drop(UInt128 id)
    {
        if (_answers.Remove(id, out var answer))
            _keptBytes -= answer.Length;
        Timers.Cancel(id);
    }

    private void Send(string client, ReplicationMessage message) => environment.Peers.Client(client).Tell(message, ActorRefs.NoSender);

    private sealed record Expired(UInt128 Id) : INoSerializationVerificationNeeded;
}
