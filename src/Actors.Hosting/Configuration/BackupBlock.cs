using Actors.Backups;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads the HOCON block <c>actors.backup</c>, and the settings of a restore.</summary>
internal static class BackupBlock
{
    internal static readonly string[] Keys =
        ["to", "every", "increment-every", "keep", "key-file", "endpoint", "bytes-per-second", "hold-limit"];

    public static void ReadTo(ReplicationOptions options, SettingsBlock actors)
    {
        var block = actors.Block("backup", Keys);
        var to = Text(block, "to");
        options.Backup = new BackupSettings
        {
            To = to.Length == 0 || BackupTargets.IsUrl(to) ? to : FolderName.Read(block, "to", "", Directory.Exists),
            Every = block.Has("every") ? block.Duration("every", default) : null,
            IncrementEvery = block.Has("increment-every") ? block.Duration("increment-every", default) : null,
            Keep = block.Has("keep") ? block.Duration("keep", default) : null,
            KeyFile = Text(block, "key-file"),
            Endpoint = Text(block, "endpoint"),
            BytesPerSecond = block.Bytes("bytes-per-second", options.Backup.BytesPerSecond),
            HoldLimit = block.Duration("hold-limit", options.Backup.HoldLimit),
        };
        (options.RestoreFrom, options.RestoreBackup) = (Text(actors, "restore-from"), Text(actors, "restore-backup"));
        options.RestoreCluster = Text(actors, "restore-cluster");
        options.RestoreTime = Text(actors, "restore-time") is not [_, ..] time ? null
            : PointTime.Parse(time) ?? throw new ConfigurationException($"actors.restore-time is '{time}': {PointTime.Advice}");
        options.RestoreSkip = actors.Has("restore-skip") ? actors.List("restore-skip") : [];
        options.RestoreUndoErasures = actors.Has("restore-undo-erasures") ? actors.List("restore-undo-erasures") : [];
        var map = actors.Block("restore-map");
        foreach (var name in map.Names)
            options.RestoreMap[name] = map.Text(name, "the present name");
    }

    private static string Text(SettingsBlock block, string key) => block.Has(key) ? block.Text(key, "") : "";
}
