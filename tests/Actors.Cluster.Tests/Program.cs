using System.Globalization;
using Actors.Cluster.Tests.Failover;
using Actors.Cluster.Tests.Soak;

namespace Actors.Cluster.Tests;

/// <summary>The programs of this assembly: the soak run, and the applications that are started as processes.</summary>
internal static class Program
{
    public static IReadOnlyList<string> CommandLine => [NodeProgram.DotNet, "exec", typeof(Program).Assembly.Location];

    private static async Task<int> Main(string[] args)
    {
        if (args is not ["client" or "counting", ..])
            SourceTree.RequireApplicationCode();

        switch (args)
        {
            case ["client", .. var addresses]:
                await ClientProgram.RunAsync(addresses);
                return 0;
            case ["counting", .. var arguments]:
                await CountingProgram.RunAsync(arguments);
                return 0;
            case ["shop", var node, var folder, var settings]:
                await ShopProgram.RunAsync(node, folder, settings);
                return 0;
            case ["growing-shop", var node, var port, .. var seeds]:
                await GrowingShop.RunAsync(node, Number(port)!.Value, seeds);
                return 0;
            case ["backed-up-shop", var file]:
                await BackedUpShop.RunAsync(file);
                return 0;
            case ["accounts", var file]:
                return await AccountsProgram.RunAsync(file);
            case ["fuse", .. var arguments]:
                await FuseProgram.RunAsync(arguments);
                return 0;
            case ["tally", .. var arguments]:
                await TallyProgram.RunAsync(arguments);
                return 0;
            case ["club", .. var arguments]:
                await ErasingClubProgram.RunAsync(arguments);
                return 0;
            case ["registry", .. var arguments]:
                await RegistryProgram.RunAsync(arguments);
                return 0;
            case ["odometers", .. var arguments]:
                await OdometerProgram.RunAsync(arguments);
                return 0;
            case ["lists", .. var arguments]:
                await ListsProgram.RunAsync(arguments);
                return 0;
            case ["market", .. var arguments]:
                await MarketProgram.RunAsync(arguments);
                return 0;
            case ["till", var release, .. var arguments]:
                await TillProgram.RunAsync(Enum.Parse<TillRelease>(release), arguments);
                return 0;
            case ["refactored", var release, .. var arguments]:
                await RefactoredProgram.RunAsync(Enum.Parse<Refactoring>(release), arguments);
                return Environment.ExitCode;
            case ["bank", var node, var folder, var port, .. var rest]:     // until the test ends
                var bank = ListedSamples.RunBankAsync(node, folder, Number(port)!.Value, restores: rest is ["--restore"]);
                await await Task.WhenAny(bank, Task.Run(Console.In.ReadToEnd));
                return 0;
            case ["carts", var node, var folder, .. var ports]:
                await ListedSamples.RunCartsAsync(node, [.. ports.Select(port => Number(port)!.Value)], folder);
                return 0;
            case ["soak", "--minutes", var first, "--seed", var second] when Number(first) is > 0 and var minutes && Number(second) is { } seed:
                return await SoakRun.RunAsync(minutes, seed) ? 0 : 1;
            default:
                await Console.Error.WriteLineAsync("write: soak --minutes 30 --seed 1");
                return 2;
        }
    }

    private static int? Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
