using System.Text.Json.Nodes;
using Actors.Hosting.Http;

namespace Actors.Node.Kubernetes;

/// <summary>Brings the pods of a StatefulSet with <c>OnDelete</c> to its newest revision, and to the wanted number.</summary>
/// <remarks>Each round reads everything again, and takes one step.</remarks>
internal sealed class RollOut(KubernetesApi api, PodNodes nodes, RollOutOptions options, Action<string> say)
{
    private const string JobAnnotation = "actors/roll-out";
    private const string ClusterAnnotation = "actors/cluster";

    private string Name => options.Name;

    /// <summary>Returns what the roll-out does or waits for. Null when it is complete.</summary>
    public async Task<string?> RoundAsync()
    {
        var record = await ClusterRecord.ReadAsync(api, Name);       // first, so that it covers all that this round sees
        var set = await api.GetAsync(api.StatefulSet(Name));
        var annotations = set["metadata"]!["annotations"];
        if ((string?)annotations?[JobAnnotation] != options.Job)
            return $"waits, because the StatefulSet {Name} names another job";
        if ((long?)set["status"]?["observedGeneration"] != (long?)set["metadata"]!["generation"])
            return $"waits until Kubernetes has read the StatefulSet {Name}";

        // After an uninstall or a 'kubectl scale', only the claims still tell how many nodes there are.
        var replicas = (int)set["spec"]!["replicas"]!;
        var claims = await ListAsync("persistentvolumeclaims", $"data-{Name}");
        var size = claims.Select(claim => Pod.OrdinalOf(NameOf(claim)) + 1).Append(replicas).Max();
        var shrinksTo = record.ShrinksTo ?? (options.ShrinkFrom == size ? options.Nodes : null);
        var staying = shrinksTo ?? Math.Max(size, options.Nodes);
        var needed = record.IsDrained ? staying : Math.Max(size, staying);
        if (replicas < needed)
        {
            await api.PatchAsync($"{api.StatefulSet(Name)}/scale", new { spec = new { replicas = needed } });
            return $"scales to {needed} pods";
        }

        var pods = await PodsAsync((string)set["status"]!["updateRevision"]!);
        var server = pods.FirstOrDefault(pod => pod.Serves && pod.Ordinal < staying);
        if (record.Id.Length == 0 && server is not null)
            await RecordIdAsync(record, server, (string?)annotations?[ClusterAnnotation]);
        if (await ReplaceAsync(ReplacementPolicy.Decide(pods, staying, record.ChosenPod), record) is { } step)
            return step;
        if (shrinksTo is not null)
        {
            using var cluster = nodes.ClientOf(server!);
            return await new Shrink(api, cluster, record, Name, staying).StepAsync(replicas, pods, claims);
        }

        if (size > options.Nodes)
            say($"keeps {size} nodes, although nodes = {options.Nodes}: to shrink the cluster, also set shrinkFrom = {size}");
        return null;
    }

    private static string NameOf(JsonNode item) => (string)item["metadata"]!["name"]!;

    private async Task<List<JsonNode>> ListAsync(string resource, string prefix) =>
        [.. (await api.ListAsync(resource, $"app={Name}")).Where(item => NameOf(item) == $"{prefix}-{Pod.OrdinalOf(NameOf(item))}")];

    private async Task<Pod[]> PodsAsync(string revision) =>
        await Task.WhenAll((await ListAsync("pods", Name)).Select(pod => nodes.AskAsync(Pod.Of(pod, revision))));

    private async Task RecordIdAsync(ClusterRecord record, Pod server, string? clusterName)
    {
        using var cluster = nodes.ClientOf(server);
        var id = (await cluster.RequireAsync(HttpMethod.Get, "/v1/nodes")).As<NodesDocument>().ClusterId;
        await record.SetIdAsync(id, clusterName);
        say($"has recorded the cluster's id {id} in the ConfigMap {record.Name}");
    }

    private async Task<string?> ReplaceAsync(Replacement next, ClusterRecord record)
    {
        if (next.Pods is [{ IsRunning: true } running])
        {
            // Its first answer is old if the round has waited for a silent pod.
            if ((await nodes.AskAsync(running)).WhyNeeded is { } why)
                return $"waits until {running.Name} can stop: {why}";
            await record.ChooseAsync(running);
        }

        foreach (var pod in next.Pods)
            await api.DeleteAsync(api.Core($"pods/{pod.Name}"), pod.Uid);
        return next.Pods.Count > 0 ? $"replaces {string.Join(", ", next.Pods.Select(pod => pod.Name))}" : next.Wait;
    }
}
