namespace Actors.Cluster.Tests;

/// <summary>Data and backups that earlier versions have written: this version reads all of it, and reads the same.</summary>
/// <remarks>There is one archive for each released format of the store. The README of this folder says what is in it and how to make the next one.</remarks>
[Collection(nameof(MostlyWaiting))]
[Gate]
public class ReleasedDataTests(ITestOutputHelper output)
{
    private const int Messages = 10;

    private static readonly string[] Released = ["format-3.tar.gz", "format-4.tar.gz", "format-5.tar.gz"];

    public static TheoryData<string> Archives => [.. Released];

    public static TheoryData<string> LaterArchives =>
    [
        .. Directory.EnumerateFiles(Path.GetDirectoryName(ManualPage.FileOf($"{ReleasedArchive.Folder}/{Released[0]}"))!, "format-*.tar.gz")
            .Select(file => Path.GetFileName(file))
            .Except(Released),
    ];

    [LongTheory]
    [MemberData(nameof(LaterArchives))]
    public Task Data_of_each_later_format_is_read_completely(string archive) =>
        Data_and_backups_of_an_earlier_version_are_read_completely(archive);

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task Data_and_backups_of_an_earlier_version_are_read_completely(string archive)
    {
        using var scratch = new Scratch();
        var folder = await ReleasedArchive.UnpackAsync(archive, scratch);
        var groups = Directory.EnumerateFiles(Path.Combine(folder, "expected"), "*.txt").Where(file => Path.GetFileName(file) != "verify.txt").ToDictionary(file => Path.GetFileNameWithoutExtension(file), File.ReadAllText);
        await RealUp.WithAsync(
            output,
            async (up, _) =>
            {
                await up.WholeAsync();
                foreach (var (group, expected) in groups)
                {
                    Assert.Equal(expected, await PrintedAsync(up, "scan", "", "--group", group));
                    Assert.Equal("6", await RepeatedIncrementAsync(up, group));
                    Assert.Equal("15", (await PrintedAsync(up, "incr", "count", "--by", "0", "--group", group)).TrimEnd());
                    await PrintedAsync(up, "verify", "--group", group);
                }

                var messages = await PrintedAsync(up, "listen", "news", "--after", "0", "--count", $"{Messages}");
                Assert.All(Enumerable.Range(1, Messages), n => Assert.Contains($"message {n}\n", messages, StringComparison.Ordinal));

                foreach (var backup in Directory.EnumerateFiles(folder, "*.backup"))
                {
                    var of = Path.GetFileNameWithoutExtension(backup).Split('-')[^1];
                    await PrintedAsync(up, "group", "create", $"from-{of}");
                    await up.WholeAsync();
                    await PrintedAsync(up, "restore", backup, "--group", $"from-{of}");
                    Assert.Equal(groups[of], await PrintedAsync(up, "scan", "", "--group", $"from-{of}"));
                }
            },
            data: Path.Combine(folder, "old"),
            config: Path.Combine(folder, "old.conf"));
    }

    /// <summary>The third of five increments, sent again with its idempotency token: the answer is the sum as it was then, and the counter stays.</summary>
    private static async Task<string> RepeatedIncrementAsync(RealUp up, string group) =>
        (await up.Nodes[0].SendAsync(HttpMethod.Post, $"/v1/groups/{group}/keys/count?op=incr&by=3", "", ("Idempotency-Key", $"{group}-token-3"))).Body;

    private async Task<string> PrintedAsync(RealUp up, params string[] command)
    {
        var result = await up.CommandAsync(command);
        output.WriteLine($"{string.Join(' ', command)}: {result.Error}");
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }
}
