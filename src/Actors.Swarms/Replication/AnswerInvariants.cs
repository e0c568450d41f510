using System.IO.Hashing;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks that a repeated request gets the same reply, and that a stale read returns a value that was true once.</summary>
/// <remarks>A stale read never goes back in time within one run of a replica.</remarks>
internal sealed class AnswerInvariants
{
    private readonly Simulation _simulation;
    private readonly GroupSettings _settings;
    private readonly AppliedHistory _history;
    private readonly ReadConfirmations? _reads;
    private readonly string _replica;
    private readonly Dictionary<(LogPosition Session, long Sequence), ulong> _replies = [];
    private readonly Dictionary<Life, long> _readIndex = [];        // the index of the last stale read that a replica answered in this run
    private readonly HashSet<NodeId> _givenUp = [];
    private readonly Dictionary<LogPosition, long> _waitsFrom = [];     // for each session, the lowest request for which its client still waits

    public AnswerInvariants(Simulation simulation, GroupSettings settings, AppliedHistory history, ReadConfirmations? reads, string replica)
        => (_simulation, _settings, _history, _reads, _replica) = (simulation, settings, history, reads, replica);

    private bool SessionsLast => _settings.SessionTimeout >= TimeSpan.FromHours(1) && _settings.MaxSessions >= 10_000;

    /// <summary>A replica answers.</summary>
    public void OnReplies(Replies m)
    {
        _reads?.OnReplies(m);
        foreach (var reply in m.Items)
        {
            if (reply.Kind is RequestKind.Command && reply.Result.Outcome is Outcome.Ok or Outcome.Failed)
                RequireSame(reply);
            else if (reply is { Kind: RequestKind.Command, Result.Outcome: Outcome.Expired } && SessionsLast)
                RequireNotForgotten(m.From, reply);
            else if (reply is { Kind: RequestKind.StaleRead, Result.Outcome: not Outcome.Overloaded } && LifeOf(m.From) is { } life)
                OnStaleRead(life, reply);       // a refused read shows no state, and has no index
        }
    }

    /// <summary>A client got <paramref name="reply"/> to a stale read of <paramref name="key"/>.</summary>
    public void OnStaleValue(string key, in GroupReply reply)
    {
        var (value, truth) = (AppliedHistory.ReadValue(reply), _history.ValueAt(key, reply.Index));
        Require(value == truth, "Stale Reads Were True", $"{key} was read as '{value}' at index {reply.Index}, where it had '{truth}'");
    }

    /// <summary>The group continues from <paramref name="node"/>. Each other replica may put its log aside and begin empty, so its stale reads may go back once.</summary>
    public void OnLossAccepted(NodeId node) => _givenUp.UnionWith(_simulation.Nodes.Select(other => other.Id).Where(other => other != node));

    private void RequireSame(in Reply reply)
    {
        var content = Fnv.Mix(Fnv.Mix(XxHash64.HashToUInt64(reply.Result.Payload.Span), (ulong)reply.Result.Outcome), (ulong)reply.Result.Index);
        if (!_replies.TryAdd((reply.Session, reply.Sequence), content))
            Require(_replies[(reply.Session, reply.Sequence)] == content, "Same Reply", $"request {reply.Sequence} of session {reply.Session} got two answers, one of them {reply.Result}");
    }

    // A client that gets this answer believes that the command was not applied, or never learns its result.
    private void RequireNotForgotten(NodeId from, in Reply reply) => Require(
        !_history.HasRun(reply.Session, reply.Sequence) || _waitsFrom.GetValueOrDefault(reply.Session) > reply.Sequence,
        "Replies Are Kept", $"{from} has forgotten the result of request {reply.Sequence} of session {reply.Session}, but the client still waits for it");

    private void OnStaleRead(Life life, in Reply reply)
    {
        var before = _readIndex.GetValueOrDefault(life);
        Require(reply.Result.Index >= before || _givenUp.Remove(life.Node.Id), "Stale Reads Never Go Back", $"{life.Node.Id} answers as of {reply.Result.Index} after {before}");
        _readIndex[life] = reply.Result.Index;
    }

    /// <summary>An actor begins to handle a message.</summary>
    public void OnHandled(SimActor actor, object message)
    {
        if (actor.Life is { } life && message is Requests requests && actor.Name.EndsWith(_replica, StringComparison.Ordinal))
            OnRequests(life.Node.Id, requests);
    }

    private void OnRequests(NodeId at, Requests m)
    {
        _reads?.OnRequests(at, m);
        if (m.Session != LogPosition.Zero)
            _waitsFrom[m.Session] = Math.Max(_waitsFrom.GetValueOrDefault(m.Session), m.Lowest);
    }

    private Life? LifeOf(NodeId node) => _simulation.Node(node).CurrentLife;

    private void Require(bool holds, string property, [System.Runtime.CompilerServices.InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => _simulation.World.Require(holds, property, ref detail);
}
