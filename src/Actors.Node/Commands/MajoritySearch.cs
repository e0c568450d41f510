using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>Finds a node that reaches most nodes, because a node that is cut off takes all others for dead.</summary>
internal static class MajoritySearch
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Reads a status, and lets the client prefer the node that has given it. A minority's view is the last choice.</summary>
    /// <exception cref="CommandException">No node answers, or the request is refused.</exception>
    public static async Task<Answer> StatusAsync(NodeClient client, string path = "/v1/status")
    {
        var first = await client.RequireAsync(HttpMethod.Get, path);
        if (first.As<StatusDocument>().Minority is null)
            return first;
        using var quick = client.With(Timeout);
        await foreach (var asked in Task.WhenEach(client.Nodes.Except([client.Preferred]).Select(node => TryAskAsync(quick, node, path))))
        {
            if (await asked is not (var node, { } answer) || answer.As<StatusDocument>().Minority is not null)
                continue;
            client.Prefer(node);
            return answer;
        }

        return first;
    }

    private static async Task<(Uri Node, Answer? Status)> TryAskAsync(NodeClient client, Uri node, string path)
    {
        using var one = client.At(node);
        try
        {
            return (node, await one.RequireAsync(HttpMethod.Get, path));
        }
        catch (CommandException)
        {
            return (node, null);
        }
    }
}
