using Actors.Hosting;
using Actors.Node.Commands;

namespace Actors.Node.Kubernetes;

/// <summary>Reaches the nodes at the addresses of their pods, because a Service hides those that are not ready.</summary>
internal sealed class PodNodes(Func<Uri, NodeClient> connect)
{
    private const int HttpPort = 8081;

    public NodeClient ClientOf(Pod pod) => connect(new Uri($"https://{new NodeAddress(pod.Address, HttpPort)}"));

    /// <summary>Adds the node's own answers. One that is silent may be a needed voter.</summary>
    public async Task<Pod> AskAsync(Pod pod)
    {
        if (!pod.IsRunning || pod.IsTerminating || pod.Address.Length == 0)
            return pod;
        using var client = ClientOf(pod);
        try
        {
            var whyNotServing = await WhyNotAsync(client, "serving") ?? (pod.IsReady ? null : "it is not ready yet");
            return pod with { Answers = true, WhyNotServing = whyNotServing, WhyNeeded = await WhyNotAsync(client, "can-stop") };
        }
        catch (CommandException)
        {
            var silence = $"it does not answer at port {HttpPort}{(client.CertificateRefusal is { } refusal ? $" ({refusal})" : "")}";
            return pod with { WhyNotServing = silence, WhyNeeded = silence };
        }
    }

    private static async Task<string?> WhyNotAsync(NodeClient client, string check)
    {
        var answer = await client.SendAsync($"/healthz/{check}", uri => new HttpRequestMessage(HttpMethod.Get, uri));
        return answer.IsOk ? null : answer.ToException().Message;
    }
}
