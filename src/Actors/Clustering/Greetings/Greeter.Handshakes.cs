using Actors.Membership;
using Akka.Event;

namespace Actors.Clustering;

// A process at a new address may be a clone. So it asks each node to admit it, and this node judges others in the same way.
internal sealed partial class Greeter
{
    private readonly AddressClaims _claims;
    private readonly PeerGate _gate;
    private readonly HashSet<string> _askedInTick = [];
    private readonly HashSet<string> _loggedDuplicates = [];
    private string? _objection;
    private TimeSpan? _firstContactAt;

    /// <summary>True while the original may still answer. Empty nodes and clients cannot judge, so they wait.</summary>
    /// <remarks>The time counts from the first message of another process, because a busy machine needs seconds to connect.</remarks>
    private bool IsOnProbation => _admission.FormerAddress is { } former
        && !_local.IsRegistered && Now - (_firstContactAt ?? Now) < AddressClaims.Timeout && !Network.HasClosed(former);

    private void NoteContact(NodeCard? from)
    {
        if (from?.Address != _local.Card.Address)
            _firstContactAt ??= Now;
    }

    private void TickHandshakes()
    {
        _askedInTick.Clear();
        if (_admission.FormerAddress is { } former && !_local.IsRegistered)
            Probe(former);
        AskForAdmission();
        ProbeClaims();
        foreach (var refused in _local.Nodes.Select(Network.AddressOf).OfType<string>().Where(_releases.IsRefused))
            Probe(refused);     // it may be upgraded by now
    }

    private void AskForAdmission()
    {
        foreach (var node in _local.Nodes.Union(_book.Cards.Select(card => card.Name)))
            AskForAdmission(node);
    }

    private void AskForAdmission(NodeId node)
    {
        if (Network.AddressOf(node) is { } address && !_gate.IsOpen(node, address) && _askedInTick.Add(address))
            Probe(address);
    }

    private void ProbeClaims() => _claims.TakeProbes(Now).ForEach(Probe);

    private void Probe(string address) => Send(Network.At(address), Bare with { Id = 0, Cursor = _local.Copy.Cursor });

    /// <summary>The answer to a process that this node must not listen to; null for one that is admitted.</summary>
    private Greeting? Reject(Greeting other)
    {
        var copy = _local.Copy;
        if (copy.IsRemoved(other.From.Incarnation))
            return Own with { Page = other.Cursor < copy.Cursor ? copy.PageAfter(other.Cursor) : null };

        foreach (var card in other.Others)
            _claims.HearOf(card, Now);
        var (verdict, rival) = _claims.Judge(other, Now);
        ProbeClaims();
        if (verdict is Verdict.Admitted)
            return null;
        if (verdict is Verdict.Duplicate && _loggedDuplicates.Count < RootRules.MaxNodes && _loggedDuplicates.Add(other.From.Address))
            _parts.Log.Warning("the process at {0} is ignored: {1} runs at {2}", other.From.Address, other.From.Name, rival!.Address);
        var needsAddresses = verdict is Verdict.Pending && other.Searches;
        return Bare with
        {
            Cursor = copy.Cursor,
            Others = needsAddresses ? [.. _book.Cards, .. _claims.Undecided] : [],
            Handshake = Bare.Handshake! with { Verdict = verdict, Rival = rival },
        };
    }

    private void OnAnswerWithId(Greeting answer)
    {
        var from = answer.From;
        if (from.Incarnation == _local.Card.Incarnation && from.Address == _admission.FormerAddress)
        {
            OnObjection(from, Verdict.Duplicate, from);
            return;
        }

        if (Reject(answer) is not null)
            return;
        var verdict = answer.Handshake?.Verdict ?? Verdict.Pending;
        if (answer.Handshake?.Rival is { } rival)
        {
            OnObjection(from, verdict, rival);
            return;
        }

        if (verdict is Verdict.Admitted && _gate.Set(from, isAdmitted: true))
        {
            _objection = null;
            _reported = [];     // the gate has held back the last report
            Stir();
        }

        // No node admits a decommissioned folder, but it follows the root to pass requests on.
        if (verdict is Verdict.Admitted || answer.Page is not null || _local.Copy.IsRemoved(_local.Card.Incarnation))
            Hear(answer);
    }

    private void OnObjection(NodeCard peer, Verdict verdict, NodeCard rival)
    {
        if (peer.Name != _node.Id)
            _gate.Set(peer, isAdmitted: false);
        _objection = _admission.Describe(verdict, rival);
        if (_local.Refusal is not null || !_admission.MustYield(peer, verdict, rival))
            return;
        var why = _objection;
        _gate.Shut();
        if (rival.Incarnation == _local.Card.Incarnation)
            _admission.StayRefused(why);
        AfterSave(() => Refuse(why));
    }
}
