using System.Diagnostics;
using Actors.Benchmarks.Journals;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Growth.Visits;

/// <summary>The replicated journal on three nodes. The first one is the application.</summary>
internal sealed class VisitedReplicas(JournalOrder order) : VisitedJournal
{
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    private readonly ServerProcess _second = new("n2", CommandLine(order with { Node = 2 }));
    private readonly ServerProcess _third = new("n3", CommandLine(order with { Node = 3 }));

    public override IEnumerable<string> Folders => Nodes.Select(node => Path.Combine(order.Folder, node));

    public override IEnumerable<string> Tables => Folders.Select(folder => Path.Combine(folder, "store", "db"));

    protected override IEnumerable<int> Servers => [_second.Pid, _third.Pid];

    public override async Task FillAsync(CancellationToken cancellation)
    {
        var backup = new JournalBackupOrder(order.Entities, VisitApplication.BackupIn(order.Folder));
        var bytes = await ChildProgram.RunAsync<JournalBackupOrder, long>(Machine.Loopback, JournalBackup.Command, backup, cancellation);
        Report.Progress($"restoring {bytes >> 20:n0} MiB of rows");
        _second.Start();
        _third.Start();
        await StartAsync(order, cancellation);
        File.Delete(backup.File);
    }

    public override async Task<TimeSpan> ReplaceAsync(CancellationToken cancellation)
    {
        _third.Kill();
        Directory.Delete(Path.Combine(order.Folder, _third.Name), recursive: true);
        var clock = Stopwatch.StartNew();
        _third.Start();
        await RunAsync(VisitStep.AwaitMembers, cancellation);
        return clock.Elapsed;
    }

    public override void Dispose()
    {
        base.Dispose();
        _second.Dispose();
        _third.Dispose();
    }
}
