using Actors.Backups;
using Actors.Hosting.Http;
using Actors.Node.Commands;
using static Actors.Storage.Sizes;

namespace Actors.Node.Backups;

/// <summary>Backups in words.</summary>
internal static class BackupLines
{
    public static string Duration(long seconds) => seconds switch
    {
        < 120 => $"{seconds} s",
        < 7200 => $"{seconds / 60} min",
        < 172_800 => $"{seconds / 3600} h",
        _ => $"{seconds / 86_400} d",
    };

    public static string Content(BackupEntry backup) => $"{backup.Keys} keys, {Size(backup.Bytes)} of "
        + (backup.Parts.Count is > 0 and <= 4 ? string.Join(", ", backup.Parts) : $"{backup.Parts.Count} groups and keyspaces");

    public static IEnumerable<string> Table(IEnumerable<BackupEntry> backups) => TextTable.Lines(
    [
        ["backup", "time", "cluster", "of", "keys", "size", "uploaded", "notes"],
        .. backups.Select(string[] (each) => each.Time == default ? [each.Id, "", each.ClusterId, "", "", "", "", each.Damage] :
        [
            each.Id, PointTime.Text(each.Time), each.ClusterId, $"{each.Selection}", TextTable.Number(each.Keys), Size(each.Bytes),
            Size(each.UploadedBytes), string.Join("; ", Notes(each)),
        ]),
    ]);

    /// <summary>An empty line and a table; nothing without increments.</summary>
    public static IEnumerable<string> Table(IReadOnlyList<BackupSpan>? spans) => spans is not [_, ..] ? [] : TextTable.Lines(
    [
        ["cluster", "restore --time from", "to", "points"],
        .. spans.Select(
            string[] (span) => [span.ClusterId, PointTime.Text(span.From), PointTime.Text(span.To), TextTable.Number(span.Points)]),
    ]).Prepend("");

    /// <summary>An empty line and a table; nothing for a single cluster without a parent or wrong dates.</summary>
    public static IEnumerable<string> Table(IReadOnlyList<BackupTimeline>? timelines)
    {
        if (timelines is null or [] or [{ ParentClusterId: "", WrongDates: 0 }])
            return [];
        var rows = timelines.Select(string[] (each) => [each.ClusterId, each.ClusterName, each.LastPoint, string.Join("; ", Notes(each))]);
        return TextTable.Lines([["timeline", "name", "newest point", "notes"], .. rows]).Prepend("");
    }

    /// <summary>The lines of <c>actors status</c>. A cluster that knows nothing of backups has none.</summary>
    public static IEnumerable<string> Status(BackupState? state)
    {
        if (state?.AgeSeconds is { } age)
            yield return $"the last good backup, {state.LastGoodId}, is {Duration(age)} old";
        else if (state?.LastGoodId is [_, ..])
            yield return $"the last good backup, {state.LastGoodId}, has an unknown age, because too few nodes tell their time";
        else if (state?.EverySeconds is not null)
            yield return "the schedule has made no good backup yet";
        if (state?.Increments is { FirstPointTime: { } first, AgeSeconds: { } pointAge })
            yield return $"a restore can return to the points from {PointTime.Text(first)} until {Duration(pointAge)} ago";
        if (state?.Increments?.Failure is [_, ..] failure)
            yield return $"the last increment has failed: {failure}";
        if (state?.Failure is [_, ..])
            yield return $"the last scheduled backup has failed: {state.Failure}";
        if (state?.Twin is [_, ..])
            yield return state.Twin;
        if (state?.Running is [_, ..])
            yield return $"{state.Running} is running";
        if (state?.AwaitedRestore is [_, ..])
            yield return state.AwaitedRestore;
        if (state?.IgnoredRestore is [_, ..])
            yield return state.IgnoredRestore;
    }

    private static IEnumerable<string> Notes(BackupTimeline timeline)
    {
        if (timeline.ParentClusterId is not "")
            yield return $"restored from point {timeline.ParentPoint} of {timeline.ParentClusterId}";
        if (timeline.HasParentContinued)
            yield return "that cluster has saved since";
        if (timeline.WrongDates > 0)
            yield return $"{timeline.WrongDates} points have wrong dates";
    }

    private static IEnumerable<string> Notes(BackupEntry backup)
    {
        if (backup.ClusterName is not "")
            yield return $"cluster '{backup.ClusterName}'";
        if (backup.Increments > 0)
            yield return $"{backup.Increments} increments";
        if (backup.WrongDate)
            yield return "wrong date";
        if (backup.Twin)
            yield return "a twin's";
        if (backup.Encrypted)
            yield return backup.KeyId is "" ? "encrypted" : $"encrypted with key {backup.KeyId}";
        if (backup.KeyFile is not "")
            yield return $"the key is in {backup.KeyFile}";
        if (backup.LeftOut.Count > 0)
            yield return $"lacks {string.Join(", ", backup.LeftOut)}";
    }
}
