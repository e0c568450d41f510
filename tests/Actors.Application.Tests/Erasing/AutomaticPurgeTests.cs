using System.IO.Compression;
using System.Text;
using Actors.Backups;
using Actors.Persistence.Projections;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Erasing;

/// <summary>An erasure reaches every copy without an operator, or health says why not.</summary>
[Gate]
public sealed class AutomaticPurgeTests : ErasureTest
{
    private const string Purged = "nodes: no file";

    private string Backups => Directory.CreateDirectory(Path.Combine(Cluster.Folder, "backups")).FullName;

    [Fact]
    public async Task No_file_of_three_nodes_and_no_backup_has_a_marker_of_an_entity_that_a_thin_client_has_erased()
    {
        Hocon = $$"""actors { erase-within = 24 s, backup { to = "{{Backups}}", every = 8 s, increment-every = 1 s, keep = 4 s } }""";
        var ports = Ports.Free(3);
        var nodes = await Task.WhenAll(ports.Select((_, node) => Cluster.StartNodeAsync(Declare, node, ports)));
        var client = await Cluster.StartProgramAsync(isNode: false, builder =>
        {
            builder.Configuration["Actors:Seeds:0"] = $"127.0.0.1:{ports[0]}";
            builder.AddActorsClient("diary", all => all.ConfigureAkka(akka => akka.WithActorAskTimeout(DiaryApp.Patience)));
        });
        var residents = client.Get<Entities<IResident>>();
        string[] paths = ["event", "topic", "timer", "message", "ask", "token"];
        var markers = paths.Append("kept").ToDictionary(path => path, _ => NewMarker());
        foreach (var path in paths)
            await residents["ann"].Ask(new Relocate(markers[path], path), token: path);
        await residents["bob"].Ask(new Relocate(markers["kept"]));
        await CatchUpAsync(nodes[0]);
        await Eventually.TrueAsync("all have arrived", () => Street.Seen.Contains("published") && Street.Seen.Contains("card"));
        await Eventually.TrueAsync("a backup has them", () => Found(IsInBackups).SequenceEqual(markers.Keys.Except(["message"])));
        Assert.Equal(markers.Keys, Found(marker => IsInFiles(marker, "n1")));

        await residents["ann"].Ask(new ForgetResident());
        Assert.Contains((await ShowAsync(nodes[1])).Waiting,
            line => line.StartsWith("nodes: the files of n0, n1, n2", StringComparison.Ordinal));
        await ShowsAsync(nodes[1], Purged);

        Assert.Equal(["kept"], Found(marker => nodes.Index().Any(node => IsInFiles(marker, $"n{node.Index}"))));
        await ShowsAsync(nodes[2], "backups: none");
        await Eventually.TrueAsync("the unused chunks are removed", () => Found(IsInBackups) is ["kept"]);
        Assert.Empty((await ShowAsync(nodes[0])).Waiting);
        Assert.Equal(markers["kept"], (await residents["bob"].Ask(new Where())).Address);

        string[] Found(Func<string, bool> has) => [.. markers.Keys.Where(path => has(markers[path]))];
    }

    [Fact]
    public async Task A_paused_projection_keeps_its_events_and_health_names_it_until_it_has_forgotten()
    {
        Hocon = "actors.erase-within = 10 s";
        var node = await Cluster.StartNodeAsync(Declare);
        var marker = NewMarker();
        await ResidentAt(node).Ask(new Relocate(marker));
        await CatchUpAsync(node);
        await node.System.GetProjections().PauseAsync("register");
        await ResidentAt(node).Ask(new Relocate("later"));
        await ResidentAt(node).Ask(new ForgetResident());

        await HealthIsAsync(node, HealthStatus.Degraded, "projection 'register' is paused");
        Assert.Contains("kept for a projection", (await MixedCluster.HealthAsync(node, "erasures")).Description);
        await node.System.GetProjections().ResumeAsync("register");

        await HealthIsAsync(node, HealthStatus.Healthy);
        Assert.False(IsInFiles(marker));
        Assert.False((await node.System.GetProjections().StatusAsync("register")).Slices[0].HasMissedEvents);
    }

    [Fact]
    public async Task A_message_that_a_late_effect_has_published_is_purged_too()
    {
        Hocon = "actors.erase-within = 10 s";
        var node = await Cluster.StartNodeAsync(Declare);
        var marker = NewMarker();
        Street.IsBlocked = true;
        await ResidentAt(node).Ask(new Relocate(marker, "topic"));
        await ResidentAt(node).Ask(new ForgetResident());
        await HealthIsAsync(node, HealthStatus.Degraded, "is not delivered yet");

        Street.IsBlocked = false;

        await ShowsAsync(node, Purged);
        Assert.Contains("published", Street.Seen);
        Assert.False(IsInFiles(marker));
    }

    [Fact]
    public async Task The_other_nodes_purge_while_one_is_down_and_the_erasure_is_complete_when_it_is_back()
    {
        Hocon = "actors.erase-within = 10 s";
        var ports = Ports.Free(3);
        var nodes = await Task.WhenAll(ports.Select((_, node) => Cluster.StartNodeAsync(Declare, node, ports)));
        var marker = NewMarker();
        await ResidentAt(nodes[0]).Ask(new Relocate(marker));
        await Eventually.TrueAsync("the last node has it", () => IsInFiles(marker, "n2"));
        await Cluster.StopAsync(nodes[2]);

        await ResidentAt(nodes[0]).Ask(new ForgetResident());

        await Eventually.TrueAsync("the leader names the node", () =>
            nodes.Take(2).SelectMany(node => node.Log).Any(line => line.Text.Contains("not complete: n2 does not answer")));
        Assert.False(IsInFiles(marker, "n0") || IsInFiles(marker, "n1"));
        await HealthIsAsync(nodes[0], HealthStatus.Degraded);
        await Cluster.StartNodeAsync(Declare, 2, ports);
        await HealthIsAsync(nodes[0], HealthStatus.Healthy);
        Assert.False(IsInFiles(marker));
    }

    [Fact]
    public async Task A_node_without_room_does_not_begin()
    {
        HasProjection = false;      // on a full disk, it could not confirm the erasure
        var node = await Cluster.StartNodeAsync(Declare);
        await ResidentAt(node).Ask(new Relocate(NewMarker()));
        await ResidentAt(node).Ask(new ForgetResident());
        await Cluster.StopAsync(node);

        Hocon = $"actors {{ erase-within = 10 s, disk-reserve = {new DriveInfo(Cluster.Folder).AvailableFreeSpace / 2 * 3} }}";
        node = await Cluster.StartNodeAsync(Declare);

        await HealthIsAsync(node, HealthStatus.Degraded, "MiB free");
    }

    // A file may be removed during the search.
    private bool IsInBackups(string marker)
    {
        try
        {
            return Directory.EnumerateFiles(Backups, "*", SearchOption.AllDirectories)
                .Any(file => Unpacked(File.ReadAllBytes(file)).AsSpan().IndexOf(Encoding.UTF8.GetBytes(marker)) >= 0);
        }
        catch (IOException)
        {
            return IsInBackups(marker);
        }
    }

    private static byte[] Unpacked(byte[] file)
    {
        var length = file.Length > sizeof(int) ? BitConverter.ToInt32(file) : -1;
        var chunk = new byte[length is >= 0 and <= BackupCipher.MaxChunkBytes ? length : 0];
        return chunk.Length > 0 && BrotliDecoder.TryDecompress(file.AsSpan(sizeof(int)), chunk, out _) ? chunk : file;
    }
}
