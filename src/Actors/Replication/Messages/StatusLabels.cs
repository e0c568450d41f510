using System.Globalization;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>Carries the newer fields of a <see cref="ReplicaStatus"/> among its labels.</summary>
/// <remarks>They cannot be appended, because a peer takes any 40 further bytes for a backlog.</remarks>
internal static class StatusLabels
{
    private const string ReplacingState = "actors.replacing-state";
    private const string OwesCut = "actors.owes-cut";
    private const string Conditions = "actors.conditions";
    private const string Divergence = "actors.divergence";
    private const string RunsOnce = "actors.runs-once";
    private const string Level = "actors.level";
    private const string HighestLevel = "actors.highest-level";
    private const string HighestMachineLevel = "actors.highest-machine-level";
    private const string RecoveredRevision = "actors.recovered-revision";
    private const string Free = "actors.free";
    private const string Total = "actors.total";
    private const string Reserve = "actors.reserve";
    private const string SyncTicks = "actors.sync-ticks";
    private const string Trailing = "actors.trailing";
    private const string Fetched = "actors.fetched";
    private const string Effects = "actors.effects";
    private const string FailingEffects = "actors.failing-effects";

    /// <summary>The labels of the node, followed by the fields.</summary>
    public static List<KeyValuePair<string, string>> Pack(ReplicaStatus status)
    {
        var labels = new List<KeyValuePair<string, string>>();
        foreach (var label in status.Labels)        // their number may change meanwhile
            labels.Add(label);
        Add(ReplacingState, status.IsReplacingState ? 1 : null);
        Add(OwesCut, status.OwesCut ? 1 : null);
        if (status.Divergence.Length > 0)
            labels.Add(new(Divergence, status.Divergence));
        Add(Conditions, (int)status.Conditions);
        Add(RunsOnce, status.Execution is Execution.Everywhere ? null : (int)status.Execution);
        Add(Level, status.Level);
        Add(HighestLevel, status.HighestLevel);
        Add(HighestMachineLevel, status.HighestMachineLevel);
        Add(RecoveredRevision, status.RecoveredRevision == 0 ? null : status.RecoveredRevision);
        Add(Free, status.Space?.Free);
        Add(Total, status.Space?.Total);
        Add(Reserve, status.Space?.Reserve);
        Add(SyncTicks, status.SyncTime?.Ticks);
        Add(Fetched, status.FetchedBytes);
        if (status.Backlog is { Effects: > 0 } backlog)
        {
            Add(Effects, backlog.Effects);
            Add(FailingEffects, backlog.FailingEffects);
        }

        if (status.Trailing.Count > 0)
            labels.Add(new(Trailing, string.Join(' ', status.Trailing)));
        return labels;

        void Add(string name, long? value)
        {
            if (value is { } number)
                labels.Add(new(name, number.ToString(CultureInfo.InvariantCulture)));
        }
    }

    /// <summary>Moves the fields out of the labels.</summary>
    public static ReplicaStatus Unpack(ReplicaStatus status)
    {
        var labels = status.Labels.ToDictionary();
        var trailing = labels.Remove(Trailing, out var names) ? names.Split(' ') : [];
        var space = (TakeLong(Free), TakeLong(Total), TakeLong(Reserve));
        var (effects, failing) = (TakeLong(Effects) ?? 0, TakeLong(FailingEffects) ?? 0);
        return status with
        {
            IsReplacingState = labels.Remove(ReplacingState),
            OwesCut = labels.Remove(OwesCut),
            Conditions = (ReplicaCondition?)Take(Conditions) ?? ReplicaCondition.None,
            Divergence = labels.Remove(Divergence, out var divergence) ? divergence : "",
            Execution = (Execution?)Take(RunsOnce) ?? Execution.Everywhere,
            Level = Take(Level),
            HighestLevel = Take(HighestLevel) ?? status.HighestLevel,
            HighestMachineLevel = Take(HighestMachineLevel),
            RecoveredRevision = TakeLong(RecoveredRevision) ?? 0,
            Space = space is ({ } free, { } total, { } reserve) ? new VolumeSpace(free, total, reserve) : null,
            SyncTime = TakeLong(SyncTicks) is { } ticks ? new TimeSpan(ticks) : null,
            Trailing = [.. status.Members.Where(member => trailing.Contains(member.Value))],
            FetchedBytes = TakeLong(Fetched),
            Backlog = status.Backlog is { } backlog ? backlog with { Effects = effects, FailingEffects = failing } : null,
            Labels = labels,
        };

        int? Take(string name) => TakeLong(name) is <= int.MaxValue and var number ? (int?)number : null;

        long? TakeLong(string name)
        {
            labels.Remove(name, out var text);
            return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
        }
    }
}
