using System.Text;
using Actors.Broadcast;
using Actors.Replication;
using Actors.Replication.KeyValue;

namespace Actors.TestKit;

/// <summary>Finds the requests of clients in the messages of a run, so that one of them can be followed from the client through the group and back.</summary>
internal sealed class RequestTrail
{
    private readonly Dictionary<object, int> _numbers = [];
    private readonly SortedDictionary<long, int> _atIndex = [];             // the request in each entry of the log
    private readonly Dictionary<string, long> _acknowledged = [];           // by the node that has acknowledged entries, up to where

    /// <summary>A short text for each request, in the order in which they appeared.</summary>
    public List<string> Names { get; } = [];

    /// <summary>The numbers of the requests that a message carries, answers or acknowledges. Call it for the messages in their order.</summary>
    public IReadOnlyList<int> In(Sent sent) => sent.Message switch
    {
        Requests m => [.. m.Items.Where(item => item.Kind is not RequestKind.Register).Select(item => item.Kind is RequestKind.Command or RequestKind.Operation
            ? NumberOf((m.Session, item.Sequence), () => $"{NameOf(item.Payload.Span)} from {sent.FromNode}")
            : NumberOf((m.ReplyTo, item.Sequence), () => $"a read from {sent.FromNode}"))],
        Append m => [.. m.Entries.Where(entry => entry.Kind is EntryKind.Command).Select(entry => _atIndex[entry.Index] = NumberOf((entry.Session, entry.Sequence), () => NameOf(entry.Payload.Span)))],
        Appended m => AcknowledgedBy(m.From.Node.Value, m.Durable),
        Replies m => [.. m.Items.Where(item => item.Kind is not RequestKind.Register).Select(item => item.Kind is RequestKind.Command or RequestKind.Operation ? Known((item.Session, item.Sequence)) : Known((sent.To, item.Sequence))).OfType<int>()],
        Data m => [.. m.Items.Select(NumberOf)],
        Broadcast.Submit m => [.. m.Items.Select(NumberOf)],
        Ordered m => [.. m.Places.Select(place => place.Item).OfType<Item>().Select(NumberOf)],
        VoteMessage m => [.. m.Votes.Select(vote => Known(vote.Id)).OfType<int>()],
        Gossip m => [.. m.Payloads.Select((payload, i) => NumberOf(new Item(m.First with { Sequence = m.First.Sequence + i }, [], payload)))],
        Received m => [.. m.Ids.Select(id => Known(id)).OfType<int>()],
        _ => [],
    };

    private List<int> AcknowledgedBy(string node, long durable)
    {
        var from = _acknowledged.GetValueOrDefault(node);
        if (durable <= from)
            return [];
        _acknowledged[node] = durable;
        var requests = new List<int>();
        for (var index = Math.Max(from, durable - 100) + 1; index <= durable; index++)
        {
            if (_atIndex.TryGetValue(index, out var request))
                requests.Add(request);
        }

        return requests;
    }

    private int NumberOf(Item item) => NumberOf(item.Id, () => $"'{Encoding.UTF8.GetString(item.Payload.Span).TrimEnd()}'");

    private int NumberOf(object request, Func<string> name)
    {
        if (_numbers.TryGetValue(request, out var number))
            return number;
        Names.Add(name());
        return _numbers[request] = Names.Count - 1;
    }

    private int? Known(object request) => _numbers.TryGetValue(request, out var number) ? number : null;

    private static string NameOf(ReadOnlySpan<byte> command)
    {
        try
        {
            var read = KeyValueCodec.ReadCommand(command);
            var value = read.Op is KeyValueOp.Put or KeyValueOp.CompareAndSet ? $" = {Short(read.Value)}" : read.Op is KeyValueOp.Increment ? $" by {read.Delta}" : "";
            return $"{read.Op.ToString().ToLowerInvariant()} {Short(read.Key)}{value}";
        }
        catch (CommandRejectedException)
        {
            return $"a command of {command.Length} bytes";      // of another state machine
        }
    }

    private static string Short(ReadOnlySpan<byte> text) => Encoding.UTF8.GetString(text.Length > 20 ? text[..20] : text);
}
