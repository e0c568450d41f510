using Actors.Carts;
using Actors.Persistence;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Cluster.Tests;

/// <summary>The commands work on the groups that the journal and the lease add to an application while it runs.</summary>
public sealed class AddedGroupsTests : IDisposable
{
    private static readonly string[] Groups = ["persistence", "leases"];

    private readonly Scratch _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [LongFact]
    public async Task The_journal_and_the_leases_are_backed_up_and_restored_into_another_cluster()
    {
        var ports = Ports.Free(4);
        using var old = await StartAsync("old", ports[0], ports[1]);
        using var restored = await StartAsync("restored", ports[2], ports[3]);
        await AskAsync(old, new Cart.Add("7", "apples"));

        foreach (var group in Groups)
        {
            Assert.Contains(group, (await ActorsAsync(ports[1], "status").SucceedsAsync()).Output, StringComparison.Ordinal);
            await ActorsAsync(ports[1], "put", "a", "1", "--group", group).FailsInOneLineAsync(2, "has a state machine of its own");
            await ActorsAsync(ports[1], "backup", group, "--group", group).SucceedsAsync();
            await ActorsAsync(ports[3], "restore", group, "--group", group).SucceedsAsync();
            await ActorsAsync(ports[3], "verify", "--group", group).SucceedsAsync();
        }

        Assert.Equal(["apples"], (await AskAsync(restored, new Cart.Show("7"))).Items);
        await Task.WhenAll(old.StopAsync(), restored.StopAsync());
    }

    private static Task<Cart.Contents> AskAsync(IHost host, Cart.ToCart message) => host.Services.GetRequiredService<ActorSystem>()
        .ActorOf(Props.Create(() => new Cart(message.Id))).Ask<Cart.Contents>(message, TimeSpan.FromSeconds(60));

    private Task<CommandResult> ActorsAsync(int port, params string[] arguments) =>
        NodeProgram.RunAsync(_scratch.Path, [.. arguments, "--at", $"http://127.0.0.1:{port}"]);

    private async Task<IHost> StartAsync(string cluster, int port, int httpPort)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        var settings = $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            actors { cluster = {{cluster}}, node = n1, data-directory = "{{_scratch.File(cluster)}}", nodes.n1 = "127.0.0.1:{{port}}" }
            actors { http.port = {{httpPort}}, insecure = on }
            """;
        builder.Services.AddAkka(cluster, akka => akka.AddHocon(settings, HoconAddMode.Prepend).WithReplicatedLease()).AddNode();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
