using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Limping;

/// <summary>Which disks are slow, or which clients are too many.</summary>
internal enum LimpingPart
{
    Disks,
    Follower,
    Leader,
    Bulk,
    Native,
}

/// <summary><c>limping</c>: slow disks and too many clients. Each part gets new servers.</summary>
internal static class LimpingRun
{
    public sealed record Options(
        IReadOnlyList<string> Systems, IReadOnlyList<LimpingPart> Parts, IReadOnlyList<int> Clients, int Seconds, int SettleSeconds);

    public static async Task RunAsync(Options options, Report report, CancellationToken cancellation)
    {
        SystemCatalog.Check<IElectsLeader>(options.Systems, Site.Loopback(report.DataFolder));
        var disks = new List<SlowDiskRun.Row>();
        var overload = new List<OverloadRun.Row>();
        foreach (var part in options.Parts)
        {
            foreach (var name in options.Systems)
            {
                if (part is LimpingPart.Bulk or LimpingPart.Native)
                {
                    overload.AddRange(await OverloadRun.MeasureAsync(name, part, options, report, cancellation));
                    continue;
                }

                disks.Add(await SlowDiskRun.MeasureAsync(name, part, options, report, cancellation));
                Report.Progress($"{disks[^1]}");
            }
        }

        if (disks.Count > 0)
            SlowDiskRun.Print(disks, options);
        if (overload.Count > 0)
            OverloadRun.Print(overload, options);
        report.Close(new { disks, overload });
    }
}
