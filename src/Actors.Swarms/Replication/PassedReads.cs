using Actors.Membership;
using Actors.Replication;

namespace Actors.Swarms;

/// <summary>Checks the linearizable reads of a chain. A member that has joined a later view must stop them, because that view may have answered writes that the old tail does not know.</summary>
/// <remarks>The value itself is not checked here. It would only be wrong if the later view had answered a write already.</remarks>
internal sealed class PassedReads(Simulation simulation)
{
    private readonly Dictionary<(Epoch Epoch, long Batch), long> _left = [];                  // when each batch last left the head, in the order of all events
    private readonly Dictionary<MemberId, List<(Epoch Epoch, long At)>> _joined = [];       // the views that each member has joined
    private long _order;

    /// <summary>The directory knows which members have joined a view.</summary>
    public void OnView(GroupRecord record)
    {
        foreach (var id in record.Joined)
        {
            if (!_joined.TryGetValue(id, out var views))
                _joined.Add(id, views = []);
            if (views.Count == 0 || views[^1].Epoch < record.Epoch)
                views.Add((record.Epoch, ++_order));
        }
    }

    /// <summary>A member passes reads on in <paramref name="view"/>.</summary>
    public void OnPassed(PassReads m, View view)
    {
        if (m.From == view.Members[0])
            _left[(m.Epoch, m.Batch)] = ++_order;
    }

    /// <summary>The tail of <paramref name="view"/> has answered a batch.</summary>
    public void OnAnswered(ReadsPassed m, View view)
    {
        var left = _left.GetValueOrDefault((m.Epoch, m.Batch));
        foreach (var id in view.Members)
        {
            var later = _joined.GetValueOrDefault(id)?.Find(joined => joined.Epoch > m.Epoch && joined.At < left).Epoch ?? default;
            simulation.World.Require(later == default, "Reads Are Confirmed", $"{m.From} answers reads in epoch {m.Epoch} that left the head after {id} had joined epoch {later}");
        }
    }
}
