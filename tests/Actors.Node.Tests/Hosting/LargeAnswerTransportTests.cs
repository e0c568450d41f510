using Actors.Hosting;
using Actors.Membership;
using Actors.Replication;
using Actors.Typed;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.HostingTests;

/// <summary>Answers around and above the size of a frame, over real connections.</summary>
public sealed class LargeAnswerTransportTests
{
    private static readonly GroupId Group = new("pages");

    [Theory, Gate]
    [InlineData("on")]
    [InlineData("off")]
    public async Task Each_node_and_a_client_node_get_large_answers(string direct)
    {
        await using var nodes = new EmbeddedNodes(2, options => options.AddGroup(Group.Value, () => new Pages()))
        {
            Hocon = $"actors.direct.enabled = {direct}",
        };
        await nodes.StartAsync();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var settings = $"akka.loglevel = OFF, actors {{ cluster = demo, seeds = [\"{nodes.AddressOf(1)}\"] }}";
        builder.Services.AddAkka("application", akka =>
            akka.AddHocon(settings, HoconAddMode.Prepend).WithNodePart(ReplicationOptions.Read(akka.Hocon())));
        using var client = builder.Build();
        await client.StartAsync();
        try
        {
            await AssertAnsweredAsync(client.Services.GetRequiredService<ActorSystem>().GetReplication());
            await AssertAnsweredAsync(nodes[1]);
            await AssertAnsweredAsync(nodes[2]);
        }
        finally
        {
            await client.StopAsync();
        }
    }

    private static async Task AssertAnsweredAsync(IReplication node)
    {
        var pages = new TypedGroup<int, string>(node.Group(Group));
        foreach (var length in Enumerable.Range(0, 15).Select(step => 128_000 - (100 * step)).Append(4 << 20))
            Assert.Equal(new string('x', length), await pages.QueryAsync(length, timeout: TimeSpan.FromSeconds(30)));
    }

    private sealed class Pages : StateMachine<int, string>
    {
        protected override string Apply(int command) => new('x', command);
    }
}
