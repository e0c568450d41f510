using System.CommandLine;
using System.Text.Json;
using Actors.Node.Commands;

namespace Actors.Node.Kubernetes;

/// <summary><c>actors kubernetes roll-out|zone</c>: what the Helm chart runs in its pods.</summary>
internal static class KubernetesCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(10);

    public static Command Create(Terminal terminal) =>
        new("kubernetes", "Does the work of the Helm chart. It runs only in the chart's pods") { RollOutCommand(terminal), ZoneCommand() };

    /// <summary>The setting for a machine with these labels. Empty without both.</summary>
    public static string ZoneSetting(string? region, string? zone)
    {
        var regionOfZone = string.IsNullOrEmpty(region) ? "default" : region;
        var place = string.IsNullOrEmpty(zone) ? region : $"{regionOfZone}/{zone}";
        return string.IsNullOrEmpty(place) ? "" : $"actors.zone = {JsonSerializer.Serialize(place)}\n";
    }

    private static Command RollOutCommand(Terminal terminal)
    {
        var name = new Argument<string>("NAME") { Description = "The StatefulSet" };
        var job = new Option<string>("--job") { Description = "This job, as the StatefulSet names it", Required = true, HelpName = "NAME" };
        var nodes = NumberOption.Create("--nodes", "The number of nodes", otherwise: 3, min: 3, max: 256, helpName: "N");
        var shrinkFrom = new Option<int?>("--shrink-from") { Description = "Lets a cluster of this size shrink", HelpName = "N" };
        var certManager = new Option<bool>("--cert-manager") { Description = "Waits for the certificates instead of creating them" };
        var frontEnd = new Option<bool>("--front-end") { Description = "Also creates the certificate of a thin client" };
        var backupKey = new Option<bool>("--backup-key") { Description = "Also creates the key of the backups, for a new cluster" };
        var restores = new Option<bool>("--restores") { Description = "Waits for the key of the backups instead of creating it" };
        const string Description = "Creates missing secrets, replaces outdated pods while no group needs them, and changes the number "
            + "of nodes. It says what it waits for, and may be interrupted";
        var command = new Command("roll-out", Description) { name, job, nodes, shrinkFrom, certManager, frontEnd, backupKey, restores };
        command.SetAction(async parsed =>
        {
            var options = new RollOutOptions(parsed.GetValue(name)!, parsed.GetValue(job)!, parsed.GetValue(nodes)!.Value)
            {
                ShrinkFrom = parsed.GetValue(shrinkFrom),
                UsesCertManager = parsed.GetValue(certManager),
                HasFrontEnd = parsed.GetValue(frontEnd),
                HasBackupKey = parsed.GetValue(backupKey),
                Restores = parsed.GetValue(restores),
            };
            if (options.ShrinkFrom <= options.Nodes)
                throw new CommandException(ExitCode.Usage, $"--shrink-from {options.ShrinkFrom} must be above --nodes {options.Nodes}");
            await RollOutAsync(options, terminal.Text.WriteLine);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task RollOutAsync(RollOutOptions options, Action<string> say)
    {
        using var api = KubernetesApi.OfThisPod();
        var secrets = new ChartSecrets(api, options, say);
        RollOut? rollOut = null;
        for (var said = ""; ; await Task.Delay(Pause))
        {
            if (await TryRoundAsync() is not { } line)
                break;
            if (line != said)
                say(line);
            said = line;
        }

        say("all pods are up to date, and serve");

        async Task<string?> TryRoundAsync()
        {
            try
            {
                rollOut ??= await BeginAsync();
                return await rollOut.RoundAsync();
            }
            catch (CommandException e)
            {
                return $"waits, because {e.Message}";
            }
        }

        async Task<RollOut> BeginAsync()
        {
            var record = await ClusterRecord.ReadAsync(api, options.Name);
            var identity = await secrets.EnsureAsync(hasStarted: record.Id.Length > 0);
            return new RollOut(api, new PodNodes(node => new NodeClient([node], NodeTimeout, identity)), options, say);
        }
    }

    private static Command ZoneCommand()
    {
        var machine = new Argument<string>("MACHINE") { Description = "The node of Kubernetes" };
        var file = new Argument<string>("FILE") { Description = "The file to write" };
        var command = new Command("zone", "Writes the setting actors.zone from the region and zone of a machine") { machine, file };
        command.SetAction(async parsed =>
        {
            using var api = KubernetesApi.OfThisPod();
            var labels = (await api.GetAsync($"/api/v1/nodes/{Uri.EscapeDataString(parsed.GetValue(machine)!)}"))["metadata"]!["labels"];
            var setting = ZoneSetting((string?)labels?["topology.kubernetes.io/region"], (string?)labels?["topology.kubernetes.io/zone"]);
            await File.WriteAllTextAsync(parsed.GetValue(file)!, setting);
            return ExitCode.Ok;
        });
        return command;
    }
}
