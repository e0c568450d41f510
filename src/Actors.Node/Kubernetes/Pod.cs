using System.Globalization;
using System.Text.Json.Nodes;

namespace Actors.Node.Kubernetes;

/// <summary>What Kubernetes and the node itself say about one pod of the StatefulSet.</summary>
internal sealed record Pod(string Name)
{
    private const string NodeContainer = "node";

    public int Ordinal => OrdinalOf(Name);

    public string Uid { get; init; } = "";

    public string Address { get; init; } = "";

    public DateTimeOffset Created { get; init; }

    public bool IsOutdated { get; init; }

    public bool IsTerminating { get; init; }

    public bool IsReady { get; init; }

    public bool HasRestarted { get; init; }

    /// <summary>Null while the node's container runs.</summary>
    public string? WhyNotRunning { get; init; }

    /// <summary>True when the node's HTTP API has answered.</summary>
    public bool Answers { get; init; }

    /// <summary>Null when the node serves.</summary>
    public string? WhyNotServing { get; init; }

    /// <summary>Null when the node has said that it can stop.</summary>
    public string? WhyNeeded { get; init; }

    public bool IsRunning => WhyNotRunning is null;

    public bool Serves => WhyNotServing is null;

    public bool Crashes => HasRestarted && !Answers;

    /// <summary>The number at the end of a name such as <c>shop-2</c>, or -1.</summary>
    public static int OrdinalOf(string name) =>
        int.TryParse(name.AsSpan(name.LastIndexOf('-') + 1), CultureInfo.InvariantCulture, out var ordinal) ? ordinal : -1;

    /// <param name="revision">The StatefulSet's newest revision.</param>
    public static Pod Of(JsonNode pod, string revision)
    {
        var metadata = pod["metadata"]!;
        var status = pod["status"];
        var node = ItemsOf(status?["containerStatuses"]).FirstOrDefault(each => (string?)each["name"] == NodeContainer);
        var conditions = ItemsOf(status?["conditions"]).ToList();
        var whyNotRunning = node?["state"]?["running"] is null ? ReasonOf(node?["state"], conditions) : null;
        return new Pod((string)metadata["name"]!)
        {
            Uid = (string)metadata["uid"]!,
            Address = (string?)status?["podIP"] ?? "",
            Created = (DateTimeOffset)metadata["creationTimestamp"]!,
            IsOutdated = (string?)metadata["labels"]?["controller-revision-hash"] != revision,
            IsTerminating = metadata["deletionTimestamp"] is not null,
            IsReady = conditions.Exists(each => (string?)each["type"] == "Ready" && (string?)each["status"] == "True"),
            HasRestarted = (int?)node?["restartCount"] > 0,
            WhyNotRunning = whyNotRunning,
            WhyNotServing = whyNotRunning ?? "it has no address yet",
            WhyNeeded = "it has no address yet",
        };
    }

    private static IEnumerable<JsonNode> ItemsOf(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    private static string ReasonOf(JsonNode? state, List<JsonNode> conditions)
    {
        var unscheduled = conditions.Find(each => (string?)each["type"] == "PodScheduled")?["message"];
        var reason = state?["waiting"]?["reason"] ?? state?["terminated"]?["reason"] ?? unscheduled;
        return $"it does not run ({(string?)reason ?? "Pending"})";
    }
}
