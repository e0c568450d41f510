using Actors.Wire;

namespace Actors.Replication;

/// <summary>The items that have lately ended a node of the group. They are replicated state, so each leader knows them.</summary>
internal sealed class Strikes(StateSpace space)
{
    private const int MaxKept = 256;
    private const long KeptForMs = TimeSpan.MillisecondsPerHour;

    private static readonly byte[] Key = [StateSpace.CoreSpace, 12];

    private Strike[] _strikes = [];

    /// <summary>The nodes that the item has ended, if they are at least two; otherwise null.</summary>
    public string? VictimsOf(long item, long timestamp)
    {
        string? first = null;
        foreach (var strike in _strikes)
        {
            if (strike.Item != item || timestamp >= strike.Until)
                continue;
            first ??= strike.Node;
            if (strike.Node != first)
                return $"{first} and {strike.Node}";
        }

        return null;
    }

    public void Add(long item, string node, long timestamp)
    {
        var others = _strikes.Where(strike => timestamp < strike.Until && (strike.Item, strike.Node) != (item, node));
        _strikes = [.. others.TakeLast(MaxKept - 1), new Strike(item, node, timestamp + KeptForMs)];
        var writer = new ByteWriter();
        writer.Int32(_strikes.Length);
        foreach (var strike in _strikes)
        {
            writer.Int64(strike.Item);
            writer.Text(strike.Node);
            writer.Int64(strike.Until);
        }

        space.Set(Key, writer.ToArray());
    }

    public void Load()
    {
        if (space.GetFull(Key) is not { } row)
            return;
        var reader = new ByteReader(row);
        _strikes = ByteReader.Array(ref reader, 2 * sizeof(long), (ref each) => new Strike(each.Int64(), each.Text(), each.Int64()));
    }

    private readonly record struct Strike(long Item, string Node, long Until);
}

/// <summary>The item has ended two nodes, and is not run again. A command is refused, and any other item is parked.</summary>
internal sealed class BlamedException(string message) : Exception(message);
