namespace Actors.Cluster.Tests.Soak;

/// <summary>Decides whether faults explain an alarm. A wrong clock explains none.</summary>
internal static class AlarmCauses
{
    /// <summary>A scrape and an evaluation.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(10);

    /// <summary>Each alarm needs a cause when it begins, and still when it fires for the last time.</summary>
    /// <param name="file">Gets each alarm with its cause.</param>
    public static void Check(IReadOnlyList<Alarm> alarms, IReadOnlyList<Fault> faults, string file, Report report)
    {
        File.WriteAllLines(file, alarms.Select(alarm => $"{alarm}: {CauseAt(alarm.From, alarm)?.ToString() ?? "no cause"}"));
        report.WriteLine(string.Join(", ", alarms.CountBy(alarm => alarm.Name).Select(name => $"{name.Value} {name.Key}")));
        var unexplained = alarms.Where(alarm => CauseAt(alarm.From, alarm) is null || CauseAt(alarm.To, alarm) is null).ToList();
        Assert.True(unexplained.Count == 0, $"no fault explains:\n{string.Join('\n', unexplained)}");

        Fault? CauseAt(DateTime time, Alarm alarm) =>
            faults.LastOrDefault(fault => fault.Began <= time && time <= (fault.Recovered ?? time) + Delay + Aftermath(fault, alarm));
    }

    /// <summary>How long after the recovery a fault explains an alarm: the time that the rule looks back. Null when the fault never explains it.</summary>
    private static TimeSpan? Aftermath(Fault fault, Alarm alarm)
    {
        if (fault.Kind == FaultKind.WrongClock || !fault.Machines.Any(machine => machine.Cluster == alarm.Cluster))
            return null;
        var isHit = fault.Machines.Any(machine => machine.Name == alarm.Machine);
        return alarm.Name switch
        {
            "ActorsOutOfService" when isHit && fault.Kind == FaultKind.FullDisk => TimeSpan.Zero,
            "ActorsDiskFull" when isHit && fault.Kind == FaultKind.FullDisk => TimeSpan.Zero,
            "ActorsDiskFills" => TimeSpan.FromHours(1),     // the disks of the run are small
            "ActorsNoPrimary" or "ActorsReadsWithoutLease" or "ActorsMemberLags" => TimeSpan.Zero,
            "ActorsGroupStuck" => TimeSpan.FromSeconds(20),     // the age of the last examination
            "ActorsClusterWaits" when fault.Kind == FaultKind.Start => TimeSpan.FromMinutes(5),     // the root waits for all upgrades
            "ActorsBroadcastMissed" when alarm.Group == "news" => TimeSpan.FromMinutes(5),
            "ActorsSlowDisk" when isHit => TimeSpan.FromMinutes(5),
            "ActorsKicks" or "ActorsSlowCommits" or "ActorsSilence" => TimeSpan.FromMinutes(5),
            "ActorsEntitiesPause" or "ActorsMemberWithoutLease" => TimeSpan.Zero,
            "ActorsEviction" => TimeSpan.FromMinutes(5),
            "ActorsSlowFailover" => TimeSpan.FromMinutes(15),
            "ActorsElections" => TimeSpan.FromMinutes(10),
            _ => null,
        };
    }
}
