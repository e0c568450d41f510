using System.Text.Json;
using Actors.Backups;
using Actors.Clustering;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>Reads and checks a <see cref="NewRun"/>.</summary>
internal static class RunOrders
{
    private const int MaxBodyBytes = 32 << 10;

    public static async Task<NewRun> ReadAsync(HttpRequest request)
    {
        var order = Parse(await RequestBody.ReadAsync(request, MaxBodyBytes, "the description of a run"));
        Require(order.Kind is "backup" or "restore" or "check", "kind", "must be backup, restore or check");
        Require(order.Kind is not "check" || order is { Scope: null, Name: null }, "scope", "and name are not for a check");
        Require(order.Kind is "restore" || order.As is null, "as", "is only for a restore");
        Require(order.Kind is "restore" || order.Replace is not true, "replace", "is only for a restore");
        Require(order is { Kind: "restore" } or { Skip: null, Map: null }, "skip", "and map are only for a restore");
        Require(order.Kind is "restore" || order.UndoErasures is null, "undoErasures", "is only for a restore");
        Require(order is { Kind: "restore" } or { Time: null, Cluster: null }, "time", "and cluster are only for a restore");
        Require(order.Time is null || PointTime.Parse(order.Time) is not null, "time", $"is wrong: {PointTime.Advice}");
        Require(order.Kind is not "backup" || order.Backup is null, "backup", "is only for a restore or a check");
        Require(
            order is { Kind: "backup" } or { KeepSeconds: null, BytesPerSecond: null, SkipUnavailable: null or false },
            "kind", "must be backup with keepSeconds, bytesPerSecond or skipUnavailable");
        Require(order.KeepSeconds is null or (> 0 and <= uint.MaxValue), "keepSeconds", $"must be above 0 and at most {uint.MaxValue}");
        Require(order.Lent is null or { Label.Length: > 0 }, "lent.label", "is missing: name the target for messages");
        Require(
            order.Lent?.Key is null or { Length: >= BackupCipher.LeastKeyBytes },
            "lent.key", $"must have at least {BackupCipher.LeastKeyBytes} bytes");
        Require(
            (order.Lent?.OldKeys ?? []).All(key => key is { Length: >= BackupCipher.LeastKeyBytes }),
            "lent.oldKeys", $"must each have at least {BackupCipher.LeastKeyBytes} bytes");
        var texts = $"{order.Name}{order.As}{order.Backup}{order.Cluster}{order.Lent?.Label}";
        Require(!texts.Any(char.IsControl), "body", "must have no control characters");
        return order;
    }

    public static PolledRun.Work WorkOf(NewRun order, IClusterAdmin admin)
    {
        if (order.Kind is "check")
            return (repository, progress, stop) => repository.CheckAsync(order.Backup, progress, stop);
        Require(order.Scope is "all" or "keyspace" or "group" or "journal", "scope", "must be all, keyspace, group or journal");
        Require((order.Scope is "all") == string.IsNullOrEmpty(order.Name), "name", "belongs to each scope except all");
        var selection = new BackupSelection(Enum.Parse<BackupScope>(order.Scope!, ignoreCase: true), order.Name ?? "");
        if (order.Kind is "restore")
        {
            var restore = new RestoreOptions
            {
                Selection = selection,
                Backup = order.Backup,
                Time = order.Time is null ? null : PointTime.Parse(order.Time),
                Cluster = order.Cluster,
                As = order.As,
                Replace = order.Replace is true,
                Skip = order.Skip ?? [],
                Map = order.Map ?? [],
                UndoErasures = order.UndoErasures ?? [],
            };
            return async (repository, progress, stop) => [await admin.RestoreAsync(repository, restore, progress, stop)];
        }

        var backup = new BackupOptions
        {
            Selection = selection,
            SkipUnavailable = order.SkipUnavailable is true,
            BytesPerSecond = order.BytesPerSecond,
            Keep = order.KeepSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
        };
        return async (repository, progress, stop) => [await admin.BackupAsync(repository, backup, progress, stop)];
    }

    private static NewRun Parse(ReadOnlyMemory<byte> body)
    {
        try
        {
            return JsonSerializer.Deserialize<NewRun>(body.Span, JsonAnswer.Options) ?? throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new ProblemException(Problem.BadParameter(
                "body", $$"""is wrong at {{e.Path ?? "$"}}: send JSON such as {"kind": "backup", "scope": "all"}, without a target"""));
        }
    }

    private static void Require(bool condition, string member, string rule)
    {
        if (!condition)
            throw new ProblemException(Problem.BadParameter(member, rule));
    }
}
