using Actors.Clustering;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Hosting.Clients;

/// <summary>The one message that a client with a <see cref="CallsOnly"/> certificate may send beside its calls, and its answer.</summary>
/// <remarks>With it, the client finds the nodes and compares its contracts. It changes nothing.</remarks>
internal static class CallsOnlyVisits
{
    /// <summary>Begins the id under which a node knows such a client. No other id begins so, so it cannot get another's answers.</summary>
    public const string Mark = "x";

    /// <summary>The visit in a message, without a wish for groups. Null for any other message.</summary>
    /// <param name="id">The answer goes to the connection with this id, whichever address the message names.</param>
    /// <exception cref="MalformedException">The visit cannot be read.</exception>
    public static Requests? Limit(object message, string id)
    {
        var path = ClientFrames.Scheme.Length + ClientFrames.IdLength;
        if (message is not Requests { Items: [{ Kind: Visit.Kind } item] } sent || sent.Group != Greeting.Group)
            return null;
        if (sent.ReplyTo.Length <= path)
            throw new MalformedException("a visit has no return address");
        var visit = RootFields.Decode(item.Payload, Visit.Read) with { Wanted = [] };
        var request = new Request(Visit.Kind, item.Sequence, Token: default, RootFields.Encode(visit.Write));
        var replyTo = ClientFrames.Scheme + id + sent.ReplyTo[path..];
        return new Requests(Greeting.Group, replyTo, sent.Number, Session: default, Lowest: 0, [request]);
    }

    /// <summary>The answer to a visit, with only the metadata of the cluster, its nodes and its contracts.</summary>
    public static object LimitAnswer(object message)
    {
        if (message is not Replies { Items: [var reply] } answer || answer.Group != Greeting.Group)
            return message;
        var welcome = RootFields.Decode(reply.Result.Payload, Welcome.Read);
        if (welcome.Page is not { } page)
            return message;
        welcome = welcome with { Page = page with { Rows = [.. page.Rows.Where(IsNeeded)] } };
        return answer with { Items = [reply with { Result = reply.Result with { Payload = RootFields.Encode(welcome.Write) } }] };
    }

    private static bool IsNeeded(RootRow row) => row.Key == ClusterRecord.Key
        || row.Key.StartsWith(NodeRecord.Prefix, StringComparison.Ordinal)
        || row.Key.StartsWith(ContractRows.Prefix, StringComparison.Ordinal);
}
