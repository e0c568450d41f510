using System.Diagnostics;
using System.Globalization;

namespace Actors.Cluster.Tests;

/// <summary><c>actors backup</c>, <c>restore</c> and <c>verify</c> on real clusters.</summary>
public class BackupTests(ITestOutputHelper output)
{
    private const int Lines = 20_000;
    private const int LineLength = 1_000;

    [LongFact]
    public async Task A_backup_under_load_can_be_restored_in_another_cluster_while_its_primary_is_killed()
    {
        using var folder = new Scratch();
        var lines = Enumerable.Range(1, Lines).Select(n => string.Create(CultureInfo.InvariantCulture, $"{n:d6}-").PadRight(LineLength, 'x')).ToArray();
        await File.WriteAllLinesAsync(folder.File("lines"), lines);
        var backup = folder.File("all.backup");
        await WithUpAsync(async up =>
        {
            await up.CommandAsync("load", folder.File("lines")).SucceedsAsync();
            await File.WriteAllLinesAsync(folder.File("more"), Enumerable.Range(1, 30_000).Select(n => string.Create(CultureInfo.InvariantCulture, $"more-{n}")));
            var loading = up.CommandAsync("load", folder.File("more"), "--parallel", "16");
            await up.CommandAsync("backup", backup).SucceedsAsync();
            await loading.SucceedsAsync();
            await up.CommandAsync("backup", backup).FailsAsync(2, "already exists");
            await up.CommandAsync("restore", backup).FailsAsync(1, "not empty");
            await up.CommandAsync("verify").SucceedsAsync();
        });

        await WithUpAsync(async up =>
        {
            var status = await up.WholeAsync();
            await AlterAsync(backup, folder.File("cut.backup"), (from, to) => to.Write(from.AsSpan(0, from.Length / 2)));
            await up.CommandAsync("restore", folder.File("cut.backup")).FailsAsync(2, "cut");
            await AlterAsync(backup, folder.File("altered.backup"), (from, to) =>
            {
                from[from.Length / 3] ^= 1;
                to.Write(from);
            });
            await up.CommandAsync("restore", folder.File("altered.backup")).FailsAsync(2, "altered");
            await up.CommandAsync("put", "before", "1").SucceedsAsync();       // the group still serves, because no restore has begun
            await up.CommandAsync("delete", "before").SucceedsAsync();

            var restoring = up.CommandAsync("restore", backup);

            // The start of a command can take as long as the whole restore, so this asks by HTTP.
            await RealCluster.UntilAsync("a part of the backup", async () =>
            {
                var answer = await up.Nodes[0].SendAsync(HttpMethod.Get, "/v1/status");
                return answer.Body.Contains("part of a backup", StringComparison.Ordinal) ? answer.Body : null;
            });
            var primary = status.Nodes.Single(node => node.Name == status.Groups.Single().Primary);
            Process.GetProcessById(primary.Pid).Kill();
            var broken = await restoring;
            output.WriteLine($"the primary was killed; restore: {broken}");

            // If the request went to the killed primary, the restore was interrupted, and the group says so. Through another node, it continued with the next primary.
            if (broken.ExitCode != 0)
            {
                await up.CommandAsync("get", lines[0]).FailsAsync(3, "run the restore again");
                await up.CommandAsync("restore", backup).SucceedsAsync();
            }

            await up.CommandAsync("start", primary.Name).SucceedsAsync();
            await up.WholeAsync();
            output.WriteLine($"{await up.CommandAsync("verify").SucceedsAsync()}");
            var there = await up.Nodes[1].ScanAsync("0");
            Assert.Equal(Lines, there.Count(pair => pair.Key.Length == LineLength));
            for (var i = 0; i < lines.Length; i++)
                Assert.Equal((i + 1).ToString(CultureInfo.InvariantCulture), there.GetValueOrDefault(lines[i], "not there"));
        });
    }

    private static async Task AlterAsync(string from, string to, Action<byte[], FileStream> alter)
    {
        await using var file = File.Create(to);
        alter(await File.ReadAllBytesAsync(from), file);
    }

    private Task WithUpAsync(Func<RealUp, Task> test) => RealUp.WithAsync(output, (up, _) => test(up));
}
