namespace Actors.Replication;

/// <summary>The highest message number seen from each client address. Copies, and messages that arrive after a later one, are dropped.</summary>
/// <remarks>
/// The network may copy a message. Without these numbers the copy could be ordered after its original was refused as overloaded, although the client was told
/// that the command was not applied. A later run of the replica does not know the numbers, but orders no message that was meant for this run
/// (<see cref="Requests.Run"/>). The number of addresses is limited. The address that was silent for longest is forgotten first.
/// </remarks>
internal sealed class RequestNumbers
{
    private const int Capacity = 10_000;

    private readonly Dictionary<string, LinkedListNode<(string Client, long Number)>> _byClient = [];
    private readonly LinkedList<(string Client, long Number)> _byUse = new();

    /// <summary>True when <paramref name="number"/> is above every earlier one of <paramref name="client"/>. The number is then remembered.</summary>
    /// <param name="client">The address of the client.</param>
    /// <param name="number">The number of its message.</param>
    public bool IsNew(string client, long number)
    {
        if (_byClient.TryGetValue(client, out var node))
        {
            if (number <= node.Value.Number)
                return false;
            _byUse.Remove(node);
        }
        else if (_byClient.Count >= Capacity)
        {
            _byClient.Remove(_byUse.First!.Value.Client);
            _byUse.RemoveFirst();
        }

        _byClient[client] = _byUse.AddLast((client, number));
        return true;
    }
}
