using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>A cluster with a root, its backups and the sample bank, as <c>kill -9</c> of the third release left them.</summary>
/// <remarks>It is not among the <see cref="MostlyWaiting"/>, so that both lanes take about the same time.</remarks>
[Gate]
public sealed class ThirdReleaseTests(ITestOutputHelper output) : ArchivedCluster(ReleasedArchive.Third, output)
{
    [Fact]
    public async Task The_nodes_open_all_their_data_at_new_addresses_and_take_new_writes()
    {
        await StartNodesAsync();

        await RequireDataAndNewWritesAsync();
    }

    [Theory]
    [InlineData(PlainBackup)]
    [InlineData(EncryptedBackup)]
    public Task A_new_cluster_restores_the_backup(string settings) => RequireRestoreAsync(settings);

    [Fact, Trait("Part", "applications")]
    public Task The_bank_has_its_sums_and_takes_a_transfer() => RequireBankAsync();

    [LongFact]
    public async Task The_bank_is_restored_from_its_backup()
    {
        foreach (var folder in Directory.GetDirectories(Path.Combine(Folder, "data", "bank"), "n?"))
            Directory.Delete(folder, recursive: true);
        await RequireBankAsync("--restore");
    }

    private async Task RequireBankAsync(params string[] options)
    {
        for (var n = 1; n <= 3; n++)
            Start([.. Program.CommandLine, "bank", $"n{n}", "data/bank", $"{Port}", .. options], httpPort: Port + 2 + n);
        var (teller, sums) = (First, Expected["bank"]!);

        await AuditAsync("the saved sums", audit => JsonNode.DeepEquals(audit, sums));
        await RealCluster.UntilAsync("a transfer", async () =>
            await teller.SendAsync(HttpMethod.Post, "/transfers/1/501/1") is { Status: 200 } answer ? answer : null);
        await AuditAsync("the transfer is sent", audit => (long)audit["sent"]! > (long)sums["sent"]!);

        Task AuditAsync(string what, Func<JsonNode, bool> holds) => RealCluster.UntilAsync(what, async () =>
        {
            var answer = await teller.SendAsync(HttpMethod.Get, "/audit");
            return answer.Status == 200 && holds(JsonNode.Parse(answer.Body)!) ? answer : null;
        });
    }
}
