using System.Collections.Immutable;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Clustering;

/// <summary>Collects the reports of all nodes, and records them while this node leads the root. Two keepers at once do no harm.</summary>
internal sealed class RootKeeper
{
    /// <summary>A node greets the root each second. It counts as down after this silence.</summary>
    public static readonly TimeSpan DownAfter = TimeSpan.FromSeconds(3);

    private readonly LocalRoot _local;
    private readonly RootTable _table;
    private readonly TimeProvider _time;
    private readonly Beginnings _beginnings;
    private readonly Action _record;
    private volatile ImmutableSortedDictionary<NodeId, Heard> _heard = ImmutableSortedDictionary<NodeId, Heard>.Empty;
    private long _listensSince;
    private volatile bool _hasNews;
    private volatile bool _isBehind = true;

    public RootKeeper(LocalRoot local, RootTable table, TimeProvider time, Jobs jobs)
    {
        (_local, _table, _time, _listensSince) = (local, table, time, time.GetTimestamp());
        _beginnings = new Beginnings(time, node => SilenceOf(node) < DownAfter);
        _record = jobs.OnDemand("record the reports of the nodes", RecordAsync);
    }

    /// <summary>How long a node has been silent, as far as this node could have heard it.</summary>
    public TimeSpan SilenceOf(NodeId node) =>
        _time.GetElapsedTime(_heard.TryGetValue(node, out var heard) ? Math.Max(heard.At, _listensSince) : _listensSince);

    /// <summary>Called while this node does not lead. It may be cut off, so the silence of others means nothing.</summary>
    public void Rest() => (_listensSince, _isBehind) = (_time.GetTimestamp(), true);

    /// <summary>Notes that this node's replica has applied a change.</summary>
    public void OnApplied() => _isBehind = true;

    /// <summary>Takes the report in a greeting, unless it is old or its name is in use. Returns true when it may change the root.</summary>
    public bool Hear(Reporter node, long number)
    {
        if (_heard.TryGetValue(node.Card.Name, out var before))
        {
            var isOvertaken = before.Node.Card.IsSameRun(node.Card) && before.Number > number;
            if (isOvertaken || KeepsName(before, node.Card))
                return false;
        }

        _heard = _heard.SetItem(node.Card.Name, new Heard(node, number, _time.GetTimestamp()));
        return node.Report is not { Recalled: [], Held: [], Offers: [], Leads: [] } || RootRules.Registered(_local.Copy, node) is not null;
    }

    /// <summary>Records what is due.</summary>
    public void Wake()
    {
        _hasNews = true;
        _record();
    }

    // A second process asks the node with its name itself, but on a busy machine the answer can come too late.
    private bool KeepsName(Heard incumbent, NodeCard newcomer)
    {
        var card = incumbent.Node.Card;
        var isSecondProcess = newcomer.Incarnation != card.Incarnation && newcomer.Address != card.Address;
        return isSecondProcess && _local.Copy.IsLastStart(card) && _time.GetElapsedTime(incumbent.At) < DownAfter;
    }

    // Without news the root gets no request, so it stays idle.
    private async Task RecordAsync(CancellationToken stop)
    {
        while (_hasNews && !stop.IsCancellationRequested)
        {
            _hasNews = false;
            if (!_isBehind && Next(_local.Copy).Count == 0)
                continue;
            _isBehind = false;
            try
            {
                await _table.ChangeAsync(Next).ConfigureAwait(false);
            }
            catch
            {
                _isBehind = true;
                throw;
            }
        }
    }

    private IReadOnlyList<RootRow> Next(RootCopy copy) => !_local.LeadsRoot ? [] : RootRules.Next(
        copy,
        _local.Identity!,
        [.. _heard.Values.Where(heard => _time.GetElapsedTime(heard.At) < DownAfter).Select(heard => heard.Node)],
        present => _beginnings.Next(copy, present));

    private sealed record Heard(Reporter Node, long Number, long At);
}
