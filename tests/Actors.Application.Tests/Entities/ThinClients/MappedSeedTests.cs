using System.Net;
using Actors.Application.Tests.Durable;
using Akka.Hosting;

namespace Actors.Application.Tests.FrontEnds;

[Gate]
public sealed class MappedSeedTests : FrontEndTest
{
    [Fact]
    public async Task A_thin_client_calls_through_its_seed_when_the_own_address_of_the_node_leads_nowhere()
    {
        var (inner, mapped) = (Ports.Free(), Ports.Free());
        var listening = $"akka.remote.dot-netty.tcp {{ port = {inner}, public-hostname = 127.0.0.1 }}";
        using var mapping = new PortMapping(new IPEndPoint(IPAddress.Loopback, mapped), to: inner);
        await Cluster.StartNodeAsync(app =>
            app.AddEntity<Notebook>("books", shards: 2).ConfigureAkka(akka => akka.AddHocon(listening, HoconAddMode.Prepend)));
        Cluster.MoreSettings = [$"Actors:Seeds:0=127.0.0.1:{mapped}"];

        var client = await Cluster.StartThinClientAsync();

        Assert.Equal(["a"], (await client.Get<Entities<IBook>>()["ann"].Ask(new Script("record a"))).Lines);
        await ServedAsync(client);
    }
}
