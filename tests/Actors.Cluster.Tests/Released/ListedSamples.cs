using Actors.Bank;
using Actors.Carts;
using Actors.Hosting.Http;
using Akka.Cluster.Hosting;
using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

/// <summary>
/// Runs the samples with a fixed list of nodes, as their releases did. So they fit the archives and the released programs.
/// </summary>
internal static class ListedSamples
{
    /// <param name="firstPort">The nodes use three ports from this one, the next three for HTTP, and pay at the seventh.</param>
    /// <param name="restores">True when a new cluster must begin with the newest backup.</param>
    public static async Task RunBankAsync(string node, string folder, int firstPort, bool restores)
    {
        var backups = Path.Combine(folder, "backups");
        string[] settings =
        [
            .. SettingsOf("bank", node, [firstPort, firstPort + 1, firstPort + 2], folder),
            $"Actors:Backup:To={backups}", "Actors:Backup:Every=10s", "Actors:Backup:Keep=1h",
            $"Actors:RestoreFrom={(restores ? backups : "")}", $"Payments=http://127.0.0.1:{firstPort + 6}",
        ];
        var builder =
            WebApplication.CreateSlimBuilder(new WebApplicationOptions { Args = settings, ContentRootPath = AppContext.BaseDirectory });
        builder.AddBank().Services.AddReplicationApi(api => api.AllowUnauthenticated = true);
        await using var bank = builder.Build();
        bank.MapReplication("/actors");
        bank.MapBank();
        await bank.RunAsync($"http://127.0.0.1:{firstPort + 3 + node[1] - '1'}");
    }

    public static Task RunCartsAsync(string node, IReadOnlyList<int> ports, string folder) =>
        CartNode.RunAsync(SettingsOf("shop", node, ports, folder), carts => carts
            .ConfigureAkka(
                akka => akka.WithClustering(new() { SeedNodes = [.. ports.Select(port => $"akka.tcp://shop@127.0.0.1:{port}")] })));

    private static string[] SettingsOf(string cluster, string node, IReadOnlyList<int> ports, string folder) =>
    [
        $"Actors:Cluster={cluster}", $"Actors:Node={node}", $"Actors:DataDirectory={Path.Combine(folder, node)}",
        .. ports.Select((port, i) => $"Actors:Nodes:n{i + 1}=127.0.0.1:{port}"),
    ];
}
