using System.Text.Json.Nodes;
using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Kubernetes;

/// <summary>Takes the last nodes out of the cluster: first their copies, then their pods, and then their volumes.</summary>
/// <param name="size">The number of nodes that stay.</param>
internal sealed class Shrink(KubernetesApi api, NodeClient cluster, ClusterRecord record, string name, int size)
{
    private const string Removed = "removed";

    /// <summary>Takes the next step, and says what it waits for.</summary>
    public async Task<string> StepAsync(int replicas, IReadOnlyList<Pod> pods, IReadOnlyList<JsonNode> claims)
    {
        if (await DecommissionAsync() is { } wait)
            return wait;
        if (!record.IsDrained)
            await record.SetDrainedAsync();
        if (replicas > size)
            await api.PatchAsync($"{api.StatefulSet(name)}/scale", new { spec = new { replicas = size } });
        if (pods.FirstOrDefault(pod => pod.Ordinal >= size) is { } last)
            return $"waits for {last.Name} to end";

        // A decommissioned data folder would keep a later pod of that name from starting.
        var used = claims.Select(claim => claim["metadata"]!).Where(claim => Pod.OrdinalOf((string)claim["name"]!) >= size).ToList();
        foreach (var claim in used)
            await api.DeleteAsync(api.Core($"persistentvolumeclaims/{claim["name"]}"), (string)claim["uid"]!);
        if (used.Count > 0)
            return $"deletes the claims {string.Join(", ", used.Select(claim => claim["name"]))}";
        await record.EndShrinkAsync();
        return $"has shrunk to {size} nodes";
    }

    private async Task<string?> DecommissionAsync()
    {
        var nodes = (await cluster.RequireAsync(HttpMethod.Get, "/v1/nodes")).As<NodesDocument>().Nodes;
        var leaving = nodes.Where(node => IsLeaving(node) && node.State != Removed).Select(node => node.Name).ToList();
        var hasBegun = record.ShrinksTo is not null;
        if (!hasBegun)
            await record.BeginShrinkAsync(size);
        if (leaving.Count == 0)
            return null;

        var answer = await cluster.SendAsync(
            "/v1/decommissions", uri => new(HttpMethod.Post, uri) { Content = JsonContent.Create(new NewDecommission(leaving)) });
        if (!answer.IsOk)
        {
            var refusal = answer.ToException();
            if (!hasBegun && refusal.ExitCode != ExitCode.Unavailable)
                await record.EndShrinkAsync();       // nothing has changed, so other values may keep the nodes
            return $"cannot shrink yet: {refusal.Message}";
        }

        var progress = (await cluster.RequireAsync(HttpMethod.Get, $"/v1/decommissions/{leaving[0]}")).As<DecommissionDocument>();
        return $"decommissions {string.Join(", ", leaving)}{(progress.Waiting is [var first, ..] ? $": {first}" : "")}";
    }

    private bool IsLeaving(ListedNode node) =>
        Pod.OrdinalOf(node.Name) is var ordinal && ordinal >= size && node.Name == $"{name}-{ordinal}";
}
