using System.Globalization;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The result of one replica in <c>POST .../verify</c>. The hashes are empty when it has not checked.</summary>
internal sealed record CheckEntry(string Node, string Role, long Index, string LogHash, string StateHash, long Entries, long Keys, long Bytes, string Fault);

/// <summary>The results of all replicas at one index.</summary>
internal sealed record CheckDocument(long Index, bool Agree, IReadOnlyList<CheckEntry> Replicas)
{
    /// <summary>The first keys that differ.</summary>
    public IReadOnlyList<DifferenceEntry> Differences { get; init; } = [];

    /// <summary>Why no key is named although the replicas differ; otherwise empty.</summary>
    public string Remark { get; init; } = "";
}

/// <summary>A key with a hash of its value on each node. The hash is empty where the key is missing.</summary>
internal sealed record DifferenceEntry(string Key, IReadOnlyDictionary<string, string> Hashes);

/// <summary>The answer to <c>POST /v1/purge</c>.</summary>
internal sealed record PurgeDocument(IReadOnlyList<string> Groups, IReadOnlyList<string> Nodes, IReadOnlyList<string> Remains);

/// <summary>The operator's requests for a group: <c>GET .../backup</c>, <c>POST .../restore</c>, <c>POST .../verify</c>.</summary>
internal sealed class OperationEndpoints(IClusterAdmin admin, NodeInfo self)
{
    public async Task BackupAsync(HttpContext context, GroupId group)
    {
        var query = new Query(context, "node");
        var node = query.Has("node") ? query.Node("node", "the node whose replica is saved") : default;
        context.Response.ContentType = "application/octet-stream";
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        await RunAsync(() => node.IsNone
            ? admin.BackupAsync(group, context.Response.Body, context.RequestAborted)
            : admin.BackupReplicaAsync(group, node, context.Response.Body, context.RequestAborted));
    }

    /// <summary>Stores the body in a file and checks all of it first. An incomplete backup must not change anything.</summary>
    public async Task RestoreAsync(HttpContext context, GroupId group)
    {
        _ = new Query(context);
        await using var file = new FileStream(
            Path.Combine(self.DataDirectory, Path.GetRandomFileName() + ".restore"), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.Delete, 1 << 16, FileOptions.Asynchronous);
        File.Delete(file.Name);     // the open file stays usable, and even a kill frees its space
        await context.Request.Body.CopyToAsync(file, context.RequestAborted);
        file.Position = 0;
        var info = await RunAsync(() => admin.RestoreAsync(group, file, context.RequestAborted));
        await context.AnswerAsync(new { info.Cluster, Group = info.Group.Value, info.Index, info.Time, info.Keys, info.Bytes });
    }

    public async Task VerifyAsync(HttpContext context, GroupId group)
    {
        _ = new Query(context);
        await AnswerAsync(context, await RunAsync(() => admin.VerifyAsync(group, context.RequestAborted)));
    }

    public async Task ReplaceStateAsync(HttpContext context, GroupId group)
    {
        var query = new Query(context, "node", "from");
        var node = query.Node("node", "the node whose state is wrong");
        var source = query.Node("from", "the node whose state is right");
        await AnswerAsync(context, await admin.ReplaceStateAsync(group, node, source, context.RequestAborted).OrConflict("not-replaced"));
    }

    private static async Task AnswerAsync(HttpContext context, GroupCheck check)
    {
        var missing = check.Replicas.SelectMany(r => r.Members.Concat(r.Learners)).Distinct().Except(check.Replicas.Select(r => r.Node));
        CheckEntry[] entries =
        [
            .. check.Replicas.Select(Describe),
            .. missing.Select(node => new CheckEntry(node.Value, "unreachable", 0, "", "", 0, 0, 0, "")),
        ];
        await context.AnswerAsync(new CheckDocument(check.Index, check.Agree, [.. entries.OrderBy(e => e.Node, StringComparer.Ordinal)])
        {
            Differences = [.. check.Differences.Select(EntryOf)],
            Remark = check.Remark,
        });
    }

    public async Task PurgeAsync(ApiRequest request)
    {
        var context = request.Context;
        _ = new Query(context);
        var (groups, nodes, remains) = await admin.PurgeAsync(context.RequestAborted).OrConflict("not-purged");
        await context.AnswerAsync(
            new PurgeDocument([.. groups.Select(group => group.Value)], [.. nodes.Select(node => node.Value)], remains));
    }

    public async Task EmptyTopicAsync(HttpContext context, GroupId topic)
    {
        _ = new Query(context);
        await admin.EmptyTopicAsync(topic.Value, context.RequestAborted).OrConflict("not-changed");
        await context.AnswerAsync(new { Group = topic.Value });
    }

    private static CheckEntry Describe(ReplicaStatus r) => r.Check is { } check
        ? new CheckEntry(r.Node.Value, Roles.NameOf(r.Role), check.Index, Hex(check.LogHash), Hex(check.StateHash), check.Entries, check.Keys, check.Bytes, r.Fault)
        : new CheckEntry(r.Node.Value, Roles.NameOf(r.Role), 0, "", "", 0, 0, 0, r.Fault);

    private static DifferenceEntry EntryOf(KeyDifference difference) => new(
        difference.Key,
        difference.Hashes.ToDictionary(each => each.Key.Value, each => each.Value?.ToString("x16", CultureInfo.InvariantCulture) ?? ""));

    private static string Hex(UInt128 hash) => hash.ToString("x32", CultureInfo.InvariantCulture);

    private static async Task<T> RunAsync<T>(Func<Task<T>> operation)
    {
        try
        {
            return await operation();
        }
        catch (InvalidDataException e)
        {
            throw new ProblemException(new Problem(422, "bad-backup", e.Message));
        }
    }
}
