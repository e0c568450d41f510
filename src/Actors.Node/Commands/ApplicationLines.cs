using System.Globalization;
using Actors.Hosting.Http;
using Actors.Hosting.Monitoring;
using Actors.Node.Backups;
using Actors.Storage;

namespace Actors.Node.Commands;

/// <summary>What <c>actors status</c> prints about processes, Akka's members, shard regions and evictions.</summary>
internal static class ApplicationLines
{
    private const int ShownEvictions = 5;

    public static IEnumerable<string> Processes(ApplicationDocument application) =>
        from process in application.Processes
        let uptime = BackupLines.Duration((long)process.UptimeSeconds)
        select $"{process.Name}: {Seconds(process.ProcessorSeconds)} of processor time in {uptime}, "
            + $"{Sizes.Size(process.MemoryBytes)} of memory";

    /// <summary>Nothing for a cluster without Actors.Persistence.</summary>
    public static IEnumerable<string> Members(ApplicationDocument application)
    {
        var members = application.Members;
        if (members.Count == 0)
            return [];
        var troubles =
            from member in members
            where member.Trouble is not null
            group member.Name by member.Trouble into same
            select $"{string.Join(", ", same)}: {same.Key}";
        var evictions = application.Evictions.TakeLast(ShownEvictions).Select(eviction =>
            string.Create(CultureInfo.InvariantCulture, $"{eviction.At.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC: {eviction.Line}"));
        string[] header = ["member", "akka", "lease", "timeout", "shards", "entities"];
        var table = TextTable.Lines([header, .. members.Select(Row)]);
        return [.. table, .. Regions(members), .. troubles.Concat(evictions).Select(EscapedText.Escape)];
    }

    private static string[] Row(AkkaMemberEntry member) =>
    [
        member.Name,
        member.Reachable ? member.Status : $"{member.Status}, unreachable",
        member.Lease,
        member.TimeoutSeconds > 0 ? Seconds(member.TimeoutSeconds) : "-",
        member.Regions is null ? "?" : TextTable.Number(member.Regions.Sum(region => region.Shards)),
        member.Regions is null ? "?" : TextTable.Number(member.Regions.Sum(region => region.Entities)),
    ];

    private static IEnumerable<string> Regions(IReadOnlyList<AkkaMemberEntry> members)
    {
        var names = members.SelectMany(member => member.Regions ?? []).Select(region => region.Name).Distinct();
        List<string[]> rows =
        [
            .. from name in names.Order(StringComparer.Ordinal)
               select (string[])[EscapedText.Escape(name), .. members.Select(member => Cell(member.Regions, name))],
        ];
        return rows.Count == 0 ? [] : TextTable.Lines([["entities/shards", .. members.Select(member => member.Name)], .. rows]);
    }

    private static string Cell(IReadOnlyList<RegionCount>? regions, string name)
    {
        if (regions is null)
            return "?";
        var region = regions.FirstOrDefault(region => region.Name == name);
        return region is null ? "-" : $"{TextTable.Number(region.Entities)}/{TextTable.Number(region.Shards)}";
    }

    private static string Seconds(double seconds) => string.Create(CultureInfo.InvariantCulture, $"{seconds:0.#} s");
}
