using System.Globalization;
using System.Text.Json.Nodes;

namespace Actors.Node.Kubernetes;

/// <summary>The ConfigMap in which the jobs keep what must outlive them. It is no part of the release, so Helm never deletes it.</summary>
/// <remarks>A change fails if another job has changed the record since it was read. So of two jobs, only one acts on what it saw.</remarks>
internal sealed class ClusterRecord(KubernetesApi api, string name, JsonNode map)
{
    private const string IdKey = "id";
    private const string ClusterKey = "cluster";
    private const string ChosenKey = "chosen-pod";
    private const string ShrinkKey = "shrinks-to";
    private const string DrainedKey = "drained";

    private JsonNode _map = map;

    public string Name => name;

    /// <summary>The pods read it as <c>cluster-id</c>. Empty before the first start.</summary>
    public string Id => TextOf(IdKey);

    /// <summary>The uid of the last running pod that a job has chosen to delete.</summary>
    public string ChosenPod => TextOf(ChosenKey);

    /// <summary>The size after a shrink that has begun. Each later job finishes it, because a decommission is final.</summary>
    public int? ShrinksTo => int.TryParse(TextOf(ShrinkKey), CultureInfo.InvariantCulture, out var size) ? size : null;

    /// <summary>True when that shrink has decommissioned its nodes, so that their pods may go.</summary>
    public bool IsDrained => TextOf(DrainedKey).Length > 0;

    public static async Task<ClusterRecord> ReadAsync(KubernetesApi api, string release)
    {
        var name = $"{release}-cluster";
        var map = await api.FindAsync(api.Core($"configmaps/{name}"))
            ?? await api.CreateAsync("configmaps", new { metadata = new { name } });
        return new ClusterRecord(api, name, map);
    }

    /// <param name="id">The id of the cluster.</param>
    /// <param name="cluster">The value <c>cluster</c> of the chart, which refuses another one from now on.</param>
    public Task SetIdAsync(string id, string? cluster) => SetAsync(new() { [IdKey] = id, [ClusterKey] = cluster });

    public Task ChooseAsync(Pod pod) => SetAsync(new() { [ChosenKey] = pod.Uid });

    public Task BeginShrinkAsync(int size) => SetAsync(new() { [ShrinkKey] = size.ToString(CultureInfo.InvariantCulture) });

    public Task SetDrainedAsync() => SetAsync(new() { [DrainedKey] = "yes" });

    public Task EndShrinkAsync() => SetAsync(new() { [ShrinkKey] = null, [DrainedKey] = null });

    private string TextOf(string key) => (string?)_map["data"]?[key] ?? "";

    private async Task SetAsync(Dictionary<string, string?> data)
    {
        var metadata = new { resourceVersion = (string?)_map["metadata"]!["resourceVersion"] };
        _map = await api.PatchAsync(api.Core($"configmaps/{name}"), new { metadata, data });
    }
}
