using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>A total order, as one member has it: places by index. The first places may be forgotten.</summary>
/// <remarks>If two members' orders have the same epoch at an index, they are equal up to there (Ongaro and Ousterhout, ATC 2014, section 5.3: log matching).</remarks>
internal sealed class OrderLog
{
    private readonly List<Place> _places = [];                              // the first one follows _base
    private readonly SortedDictionary<ParticipantId, long> _ordered = [];   // for each incarnation, its highest message with a place
    private SortedDictionary<ParticipantId, long> _orderedAtBase = [];
    private LogPosition _base;

    /// <summary>The last forgotten place.</summary>
    public LogPosition Base => _base;

    /// <summary>The last place.</summary>
    public LogPosition Last => _places.Count == 0 ? _base : new LogPosition(_places[^1].Epoch, _base.Index + _places.Count);

    /// <summary>Bytes of the messages in it.</summary>
    public long Bytes { get; private set; }

    public Place this[long index] => _places[(int)(index - _base.Index - 1)];

    /// <summary>For each incarnation, its highest message with a place up to <see cref="Base"/>.</summary>
    public IReadOnlyList<Extent> OrderedAtBase => OrderedAt(_base.Index);

    /// <summary>For each incarnation, its highest message with a place up to <paramref name="index"/>, which must not be below <see cref="Base"/>.</summary>
    public IReadOnlyList<Extent> OrderedAt(long index)
    {
        var ordered = new SortedDictionary<ParticipantId, long>(_orderedAtBase);
        foreach (var place in _places.Take((int)(index - _base.Index)))
        {
            if (place.Item is { } item)
                Raise(ordered, item.Id);
        }

        return [.. ordered.Select(last => new Extent(last.Key, last.Value, last.Value))];
    }

    /// <summary>The places after <see cref="Base"/>, up to <paramref name="index"/>.</summary>
    public IReadOnlyList<Place> UpTo(long index) => _places.GetRange(0, (int)(index - _base.Index));

    /// <summary>The number of the highest message of <paramref name="origin"/> that has a place.</summary>
    public long OrderedOf(ParticipantId origin) => _ordered.GetValueOrDefault(origin);

    /// <summary>True when this order has <paramref name="position"/>, or has forgotten it.</summary>
    public bool Has(LogPosition position) =>
        position.Index <= _base.Index || (position.Index <= Last.Index && this[position.Index].Epoch == position.Epoch);

    /// <summary>The position of <paramref name="index"/>, which must not be below <see cref="Base"/>.</summary>
    public LogPosition PositionOf(long index) => index == _base.Index ? _base : new LogPosition(this[index].Epoch, index);

    public void Append(Place place)
    {
        _places.Add(place);
        if (place.Item is not { } item)
            return;
        Bytes += item.Payload.Length;
        Raise(_ordered, item.Id);
    }

    /// <summary>Appends the places that follow <paramref name="previous"/>. If this order has another place at an index, that place and all after it are removed first.</summary>
    /// <param name="previous">A position for which <see cref="Has"/> is true.</param>
    /// <param name="places">Consecutive places.</param>
    /// <param name="final">No place up to this index may be removed.</param>
    /// <exception cref="InvalidOperationException">A final place would be removed: two sequencers have ordered messages.</exception>
    public void Merge(LogPosition previous, IReadOnlyList<Place> places, long final)
    {
        for (var i = 0; i < places.Count; i++)
        {
            var index = previous.Index + 1 + i;
            if (index <= _base.Index || (index <= Last.Index && this[index].Epoch == places[i].Epoch))
                continue;
            if (index <= Last.Index)
                Truncate(index, final);
            Append(places[i]);
        }
    }

    /// <summary>All members have delivered the places up to <paramref name="index"/>: drops them.</summary>
    public void Forget(long index)
    {
        var count = (int)(Math.Min(index, Last.Index) - _base.Index);
        if (count <= 0)
            return;
        _base = PositionOf(_base.Index + count);
        foreach (var place in _places.Take(count))
        {
            if (place.Item is not { } item)
                continue;
            Bytes -= item.Payload.Length;
            Raise(_orderedAtBase, item.Id);
        }

        _places.RemoveRange(0, count);
    }

    /// <summary>Drops all places and goes on after <paramref name="position"/>.</summary>
    public void Reset(LogPosition position, IReadOnlyList<Extent> ordered)
    {
        _places.Clear();
        _ordered.Clear();
        Bytes = 0;
        _base = position;
        _orderedAtBase = [];
        foreach (var extent in ordered)
            _orderedAtBase[extent.Origin] = _ordered[extent.Origin] = extent.UpTo;
    }

    private void Truncate(long index, long final)
    {
        if (index <= final)
            throw new InvalidOperationException(
                $"the sequencer gives index {index} of the order to another message, but this member has delivered up to index {final}");
        var kept = (int)(index - _base.Index - 1);
        foreach (var place in _places.Skip(kept))
            Bytes -= place.Item?.Payload.Length ?? 0;
        _places.RemoveRange(kept, _places.Count - kept);
        _ordered.Clear();
        foreach (var (origin, last) in _orderedAtBase)
            _ordered[origin] = last;
        foreach (var place in _places)
        {
            if (place.Item is { } item)
                Raise(_ordered, item.Id);
        }
    }

    private static void Raise(SortedDictionary<ParticipantId, long> highest, MessageId id)
        => highest[id.Origin] = Math.Max(highest.GetValueOrDefault(id.Origin), id.Sequence);
}
