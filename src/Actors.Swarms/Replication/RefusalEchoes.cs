using Actors.Membership;
using Actors.Replication;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>Late copies of a command that a head has refused. They arrive after the head has restarted, and one of them arrives just when it may order again.</summary>
/// <remarks>
/// A replica drops a copy after a later message of the same client. So a real copy gets through only when the network holds all later messages back, which random faults seldom arrange. The echoes
/// have another return address instead.
/// </remarks>
internal sealed class RefusalEchoes(Simulation simulation)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(5);

    private readonly Dictionary<(LogPosition Session, long Number), Requests> _sent = [];
    private readonly Dictionary<LogPosition, Requests> _refused = [];       // the last one of each session
    private long _echoes;

    public void OnMessage(ReplicationMessage message)
    {
        if (message is Requests requests)
            _sent[(requests.Session, requests.Number)] = requests;
        if (message is not Replies replies)
            return;
        foreach (var reply in replies.Items.Where(reply => reply is { Kind: RequestKind.Command, Result.Outcome: Outcome.Unavailable }))
        {
            if (!_sent.TryGetValue((reply.Session, replies.Number), out var sent))
                continue;
            var copy = _refused[sent.Session] = sent with { ReplyTo = $"{SwarmScenarios.Observer}/echo", Items = [.. sent.Items.Where(item => item.Kind is RequestKind.Command && item.Sequence == reply.Sequence)] };
            var head = simulation.Node(replies.From);
            Echo(copy, head, head.CurrentLife, simulation.Now + Duration);
        }
    }

    private void Echo(Requests copy, SimNode head, Life? refuser, TimeSpan end) => simulation.After(Interval, () =>
    {
        if (!ReferenceEquals(_refused[copy.Session], copy) || simulation.Now > end)
            return;
        if (head.IsUp && head.CurrentLife != refuser)
            head.Actor(ReplicationNode.Name).Tell(copy with { Number = ++_echoes }, ActorRefs.NoSender);
        Echo(copy, head, refuser, end);
    });
}
