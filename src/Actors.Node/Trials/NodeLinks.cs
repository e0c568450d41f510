using Actors.Node.Commands;
using Actors.Node.Http;
using Actors.Node.Recording;

namespace Actors.Node.Trials;

/// <summary>Asks the other nodes of the cluster over HTTP, for the page in the browser. Nothing is asked while nobody watches it.</summary>
internal sealed class NodeLinks(ClientIdentity identity) : IDisposable
{
    private readonly HttpClient _http = new(identity.Handler()) { Timeout = TimeSpan.FromSeconds(1) };

    /// <summary>What a node has recorded after a second. Null when it does not answer.</summary>
    public async Task<NodeRecording?> RecordingAsync(string node, long after)
    {
        try
        {
            return (await SendAsync(HttpMethod.Get, node, FormattableString.Invariant($"/v1/recording?after={after}"))).As<NodeRecording>();
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or CommandException)
        {
            return null;
        }
    }

    /// <exception cref="ProblemException">The node refused the request or did not answer.</exception>
    public async Task PostAsync(string node, string path)
    {
        try
        {
            if (await SendAsync(HttpMethod.Post, node, path) is { IsOk: false } answer)
                throw new ProblemException(new Problem((int)answer.Status, answer.Code, answer.Member("detail")));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            throw new ProblemException(new Problem(503, "unavailable", $"{node} does not answer") { RetryAfter = 1 });
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<Answer> SendAsync(HttpMethod method, string node, string path)
    {
        using var request = new HttpRequestMessage(method, node + path);
        identity.Sign(request);
        using var response = await _http.SendAsync(request);
        return await Answer.OfAsync(response);
    }
}
