using Actors.Backups;

namespace Actors.Clustering;

/// <summary>Compares the settings <c>actors.restore-*</c> of a node with those under which its cluster was restored.</summary>
internal static class RestoreOrder
{
    private const string Key = "restore-order";

    /// <summary>The root's record of the settings that a first restore has carried out, or replaced.</summary>
    public static RootRow RowOf(BackupPlan plan, Manifest restored)
    {
        List<string> settings =
        [
            .. SettingsOf(plan), Setting("backup", restored.Id), Setting("cluster", restored.ClusterId),
            Setting("cluster", restored.ClusterName),
        ];
        return new RootRow(Key, RootFields.Encode(w => w.List(settings, w.Text)));
    }

    /// <summary>See <see cref="BackupStatus.IgnoredRestore"/>.</summary>
    public static string WhyIgnored(BackupPlan plan, RootCopy copy)
    {
        var restore = RestoreRecord.In(copy, RestoreRecord.First);
        var isDecided = copy.Cluster.IsSettled && restore is null or { Phase: RestorePhase.Done };
        if (!isDecided || IgnoredSettings(plan, copy, restore).FirstOrDefault() is not { } ignored)
            return "";
        var data = restore is null ? "data of its own" : $"been restored from backup {restore.Backup}";
        return $"{ignored} was not carried out, because the cluster has {data}: to restore, stop all nodes and start them with empty "
            + "data folders; to keep this data, remove actors.restore-from and the other settings of the restore";
    }

    private static IEnumerable<string> IgnoredSettings(BackupPlan plan, RootCopy copy, RestoreRecord? restore)
    {
        if (restore is null)
            return SettingsOf(plan);
        if (plan.Restore is { Fingerprint: not 0 } mapped && mapped.Fingerprint != restore.Fingerprint)
            return ["actors.restore-skip or actors.restore-map"];
        if (copy.Rows.TryGetValue(Key, out var row))
            return SettingsOf(plan).Except(RootFields.Decode(row.Value, (ref r) => r.Texts()));

        // An older program has recorded only the point.
        var namesOtherPoint = plan.Restore?.Backup is { } id && id != restore.Backup;
        var namesEarlierTime = plan.Restore?.Time < PointTime.OfId(restore.Backup);
        return namesOtherPoint || namesEarlierTime ? SettingsOf(plan) : [];
    }

    private static IEnumerable<string> SettingsOf(BackupPlan plan)
    {
        if (plan.RestoreFrom is null)
            yield break;
        var options = plan.Restore ?? new();
        if (options.Time is { } time)
            yield return Setting("time", FormattableString.Invariant($"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.FFF}Z"));
        if (options.Backup is { } backup)
            yield return Setting("backup", backup);
        if (options.Cluster is { } cluster)
            yield return Setting("cluster", cluster);
        foreach (var id in options.UndoErasures)
            yield return Setting("undo-erasures", id);
        yield return Setting("from", plan.RestoreFrom.Name);
    }

    private static string Setting(string name, string value) => $"actors.restore-{name} = {value}";
}
