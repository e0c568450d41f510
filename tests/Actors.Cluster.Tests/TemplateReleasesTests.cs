using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>The template's application changes from release to release, as its developers would change it.</summary>
public sealed partial class PackageTests
{
    [LongFact]
    public async Task The_template_lives_through_three_releases_under_load_and_the_third_restores_a_backup_of_the_first()
    {
        await CreateFromTemplateAsync();
        TemplateProjection.AddTo(_scratch.File("my-shop"), "my_shop");
        var first = await BuildReleaseAsync("1.0.1");
        var second = await BuildReleaseAsync("2.0.2", (@"\bTally\b", "ItemTally"), (@"\bDemand\b", "ItemDemand"));
        var third = await BuildReleaseAsync("3.0.3", (@"\(""tally""\)", @"(""tally-v2"").DeclareRemoved(""tally"")"));
        var backups = _scratch.File("backups").Escaped();
        using var shop = new TemplateCluster($"backup.to = \"{backups}\"");
        (string Id, int Before, int After) backup = default;
        await shop.WithLogsAsync(output, async () =>
        {
            await shop.StartAsync(first, 1, 2, 3);
            var releasing = ReleaseAsync();
            await Task.WhenAll(releasing, shop.ShopAsync(until: releasing));
            Assert.Equal(shop.Carts, await shop.CountAsync());
            output.WriteLine($"{shop.Carts} carts; the first backup has at least {backup.Before}");
        });

        foreach (var release in (string[])[second, third])
        {
            using var restored = new TemplateCluster($"restore-from = \"{backups}\", restore-backup = \"{backup.Id}\"");
            await restored.WithLogsAsync(output, async () =>
            {
                await restored.StartAsync(release, 1, 2, 3);
                Assert.InRange(await restored.CountAsync(), backup.Before, backup.After + 1);
                Assert.Equal(release == third, restored.Logs.Contains("group 'tally' is not restored", StringComparison.Ordinal));
            });
        }

        async Task ReleaseAsync()
        {
            await RealCluster.UntilAsync("customers have come", () => Task.FromResult(shop.Carts >= 50 ? "" : null));
            backup.Before = shop.Carts;
            backup.Id = (await shop.RunAsync("backup --all").SucceedsAsync()).Output.Trim();
            backup.After = shop.Carts;

            await shop.RollOutAsync(second, 1);
            await shop.UntilAsync("nodes", nodes => Regex.IsMatch(nodes.Output, @"n1 .*2\.0\.2.*\n.*n2 .*1\.0\.1"));
            await shop.RollOutAsync(second, 2, 3);
            await shop.RollOutAsync(third, 1);
            Assert.NotEqual(0, (await shop.RunAsync("projections delete tally --yes")).ExitCode);
            await shop.RollOutAsync(third, 2, 3);

            await shop.UntilAsync("status", status => Regex.IsMatch(status.Error, "tally.* retired: .*projections delete tally"));
            await shop.RunAsync("backup --all").SucceedsAsync();
            await shop.StartAsync(third, 4);
            await shop.RunAsync("projections delete tally --yes").SucceedsAsync();
            await shop.RunAsync("nodes decommission n1").SucceedsAsync();
            await shop.StopAsync(1);
            Assert.DoesNotContain("retired", (await shop.RunAsync("status").SucceedsAsync()).Error, StringComparison.Ordinal);
            await shop.RunAsync("backup --all").SucceedsAsync();
        }
    }

    /// <summary>Changes the source of the application, and returns the program of that release.</summary>
    private async Task<string> BuildReleaseAsync(string version, params (string Pattern, string Replacement)[] changes)
    {
        foreach (var (pattern, replacement) in changes)
        {
            var files = Directory.GetFiles(_scratch.File("my-shop"), "*.cs").ToDictionary(file => file, File.ReadAllText);
            Assert.Contains(files.Values, text => Regex.IsMatch(text, pattern));
            foreach (var (file, text) in files)
                await File.WriteAllTextAsync(file, Regex.Replace(text, pattern, replacement));
        }

        await BuildAsync(_scratch.File("my-shop/my-shop.csproj"), "--output", _scratch.File(version), $"-p:InformationalVersion={version}");
        return _scratch.File($"{version}/my-shop.dll");
    }
}
