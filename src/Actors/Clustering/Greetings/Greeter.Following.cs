using Actors.Membership;
using Actors.Replication;
using Akka.Actor;
using Akka.Event;

namespace Actors.Clustering;

// A node with an id greets the nodes of the root each second. Any node with a later copy of the root passes its rows on.
internal sealed partial class Greeter
{
    /// <summary>While the leader of the root is silent, a node also greets so many other addresses each time.</summary>
    private const int SearchedAtOnce = 4;

    private NodeId _leader;
    private TimeSpan? _leaderHeardAt;
    private (long Cursor, TimeSpan At) _fetching = (-1, default);
    private byte[] _reported = [];
    private IReadOnlyList<NodeId>? _withoutDoor;
    private int? _searched;
    private bool _hasCompared;

    /// <summary>Called in the actor when this node's copy has changed.</summary>
    public event Action<RootCopy>? Followed;

    private Greeting Own => Bare with { Cursor = _local.Copy.Cursor, LeadsRoot = _local.LeadsRoot };

    /// <summary>True for a new node that may still be refused. It must get no vote, which its end would take from a quorum.</summary>
    /// <remarks>The first start needs the initial nodes, and its restore may need all nodes, before there are any contracts.</remarks>
    private bool AwaitsContracts => _parts.Client.Gate is { IsOpen: false }
        && _local.Copy.Node(_node.Id) is null or { State: NodeState.Removed }
        && !_local.Identity!.Founders.Contains(_node.Id) && _local is not { IsCurrent: true, MayAwaitRestore: true };

    private void Enter()
    {
        var identity = _local.Identity!;
        _local.Held[ReservedGroups.Root] = identity.First;
        if (_local.Refusal is null)
            _admission.NoteStart();     // an old image must not look newer with each try
        _parts.ActorOf(Door.Props(_node.Receive), Door.NameOf(identity.Id, _node.Id));
        _node.AddGroup(RootMachine.GroupOn(identity.First.FirstView().Nodes, () =>
        {
            Keeper.OnApplied();
            Stir();
        }));
    }

    // A listed node that has not registered may still lack its door, and must not lose messages during an upgrade.
    private void Route()
    {
        var identity = _local.Identity!;
        List<NodeId> plain =
        [
            _node.Id,
            .. identity.Founders.Intersect(_settings.Listed)
                .Where(node => _local.Copy.Node(node) is null or { Card.Address: "", IsDead: false }),
        ];
        if (_withoutDoor?.SequenceEqual(plain) is not true)
            Network.UseDoors(node => plain.Contains(node) ? null : Door.NameOf(identity.Id, node));
        _withoutDoor = plain;
        _book.Publish();
    }

    private int TickWithId()
    {
        SetCurrent(_local.LeadsRoot || Now - _leaderHeardAt < RootKeeper.DownAfter);
        if (!_local.LeadsRoot)
            Keeper.Rest();
        TickHandshakes();
        Report(isDue: true);

        // A silent node may be back with an empty disk, and may have no other seed than itself.
        var (cards, isFirst) = (_book.Cards, _searched is null);
        if (_local.LeadsRoot)
        {
            foreach (var card in cards.Where(card => Keeper.SilenceOf(card.Name) >= RootKeeper.DownAfter))
                Search(card.Address, _local.Copy.IsLeaving(card.Name) ? default : card.Name);
        }
        else if (Searches)
        {
            var places = cards.Select(card => (card.Address, card.Name))
                .Concat(Seeds.Select(seed => (Address: seed, Name: default(NodeId))))
                .DistinctBy(place => place.Address).ToList();
            _searched ??= _random.Next(places.Count);
            for (var i = isFirst ? places.Count : Math.Min(SearchedAtOnce, places.Count); i > 0; i--)
            {
                _searched = (_searched + 1) % places.Count;
                Search(places[_searched.Value].Address, places[_searched.Value].Name);
            }
        }

        return SearchedAtOnce;
    }

    private void SetCurrent(bool isCurrent)
    {
        if (_local.IsCurrent == isCurrent)
            return;
        _local.IsCurrent = isCurrent;
        _book.Publish();
    }

    private void Report(bool isDue)
    {
        // Without reports, a node counts as down, and loses its copies in the end.
        var hasBadDisk = _disk.IsStuck || _local.Damage is { HasStoppedReplicas: true };
        var isFit = _local.Refusal is null && !_admission.AwaitsRival(Now) && !hasBadDisk && !AwaitsContracts;
        var report = isFit ? _report.Make(Now) : null;
        var content = RootFields.Encode((Bare with { Report = report, LeadsRoot = _local.LeadsRoot }).Write);
        if (isDue || !content.AsSpan().SequenceEqual(_reported))
        {
            _reported = content;

            // After an accepted loss, the leader may be on a node that the records do not name.
            var root = _local.HoldersOf(ReservedGroups.Root)!.Union(_local.LeadsRoot ? [_node.Id] : _leader.IsNone ? [] : [_leader]);
            foreach (var node in root)
                Send(_parts.Peers.Replica(node, Greeting.Group), Own with { To = node, Report = report });
        }

        if (_local.LeadsRoot)
            Keeper.Wake();
    }

    private Greeting AnswerWithId(Greeting greeting, long number)
    {
        var (from, copy) = (greeting.From, _local.Copy);
        if (greeting.Id == 0)
        {
            var mayJoin = _settings.IsOpen || _settings.Listed.Contains(from.Name) || _local.Identity!.Founders.Contains(from.Name);
            return !mayJoin ? Own : Own with
            {
                Identity = _local.Identity,
                Others = [.. _book.Cards],
                KnowsFolder = copy.IsRemoved(from.Incarnation) || copy.Node(from.Name)?.Card.Incarnation == from.Incarnation,
            };
        }

        if (Reject(greeting) is { } rejection)
            return rejection;
        Hear(greeting);
        AskForAdmission(from.Name);
        if (greeting.Report is { } report && Keeper.Hear(new Reporter(from, report), number) && _local.LeadsRoot)
            Stir();
        return Own with
        {
            Page = greeting.Cursor < _local.Copy.Cursor ? _local.Copy.PageAfter(greeting.Cursor) : null,
            Others = greeting.Searches ? [.. _book.Cards] : [],
            Handshake = Bare.Handshake! with { Verdict = Verdict.Admitted },
        };
    }

    private void Hear(Greeting other)
    {
        var hasNews = false;
        foreach (var card in other.Others.Where(card => _claims.IncumbentOf(card) is null))
            hasNews |= _book.Hear(card, isOwnWord: false);
        if (_book.Hear(other.From, isOwnWord: true) || hasNews)
            _book.Publish();
        if (other.Page is { } page)
            Learn(page);
        var cursor = _local.Copy.Cursor;
        if (other.Cursor > cursor && (_fetching.Cursor != cursor || Now - _fetching.At >= ShortInterval))
        {
            _fetching = (cursor, Now);
            Send(Network.At(other.From.Address), Bare with { Cursor = cursor });
        }
        else if (other.LeadsRoot && other.Cursor == cursor)
        {
            (_leader, _leaderHeardAt) = (other.From.Name, Now);
            SetCurrent(true);
        }
    }

    private void Learn(RootPage page)
    {
        var (before, copy) = (_local.Copy, _local.Copy.With(page));
        if (ReferenceEquals(before, copy))
            return;
        List<GroupId> groups = [];
        foreach (var row in page.Rows.Where(row => ReferenceEquals(copy.Rows[row.Key], row)))
        {
            _store.Put(RootStore.Rows + row.Key, row.Write);
            if (row.Key.StartsWith(PlaceRecord.Prefix, StringComparison.Ordinal))
                groups.Add(RootFields.Decode(row.Value, Fields.ReadGroup));
        }

        groups.RemoveAll(copy.IsDeleted);
        groups.ForEach(group => _report.Tidy(copy.Groups[group]));
        _store.Put(RootStore.Cursor, w => w.Int64(copy.Cursor));
        if (_admission.WhyDiverged(copy) is { } why)
            _admission.StayRefused(why);        // an image without an earlier start could not tell this from the rows again
        Save();     // before a replica acts on the rows, so that the store has them whenever it has the replica's writes

        var hasOtherNodes = _local.Follow(copy);
        if (copy.Nodes != before.Nodes)
            OnNodesChanged(before);
        _admission.EndChoiceIfRecorded();
        if (_admission.WhyOtherFolder() is not null)
            _gate.Shut();
        Refuse(_admission.WhyRefused());
        _node.Replicas.Tell(new RootChanged(hasOtherNodes ? null : groups), ActorRefs.NoSender);
        foreach (var node in _local.LeadsRoot ? _local.Nodes.Where(node => node != _node.Id) : [])
            Send(_parts.Peers.Replica(node, Greeting.Group), Own with { To = node, Page = page });
        Describe();
        Stir();
        Followed?.Invoke(copy);
    }

    private void OnNodesChanged(RootCopy before)
    {
        var copy = _local.Copy;
        Route();
        AskForAdmission();
        CompareWithRecord();
        foreach (var node in copy.Nodes.Values.Where(node => before.Cluster.IsSettled && before.Node(node.Name)?.State != node.State))
            _parts.Log.Info("node {0} is {1}", node.Name, GroupMode.Word(node.State));
        if (_hasCompared || !_local.IsRegistered || _settings.IsOpen)
            return;
        _hasCompared = true;
        foreach (var node in copy.Nodes.Values.Where(node => _settings.Listed.Contains(node.Name) == (node.State is NodeState.Removed)))
        {
            _parts.Log.Warning(
                node.State is NodeState.Removed
                    ? "actors.nodes names {0}, which is decommissioned: take it from the list"
                    : "actors.nodes lacks {0}, which is a node of the cluster: add it, or run 'actors nodes decommission {0}'",
                node.Name);
        }
    }

    private void CompareWithRecord()
    {
        if (_local.Copy.Node(_node.Id) is { } own)
            _admission.Compare(own.IsGone ? null : own.Card, Now);
    }

    private string RootCondition()
    {
        var copy = _local.Copy;
        if (!_local.IsCurrent && _objection is { } objection)
            return objection;
        if (!_local.IsCurrent)
        {
            return $"{ReservedGroups.Root} has no leader that {_node.Id} can reach, so no node joins and no group begins or moves; "
                + $"it is on {string.Join(", ", _local.HoldersOf(ReservedGroups.Root)!)}";
        }

        if (copy.Node(_node.Id) is { IsDead: true, State: NodeState.Draining })
            return $"the name {_node.Id} is free again when its decommission has ended";
        if (_admission.RivalAddress is { } rival)
            return $"the name {_node.Id} is free when the node at {rival} has stopped";
        if (!_local.IsRegistered && _local.Nodes.Count > RootRules.MaxNodes)
            return $"{_node.Id} cannot join: a cluster has at most {RootRules.MaxNodes} nodes";
        return !copy.Cluster.IsSettled && copy.Awaited.ToList() is [_, ..] awaited
            ? $"no group begins until these nodes have said what they hold: {string.Join(", ", awaited)}; "
                + "for a machine that is gone: actors nodes decommission --dead NAME"
            : "";
    }
}
