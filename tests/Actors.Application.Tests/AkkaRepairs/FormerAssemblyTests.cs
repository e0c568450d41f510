using System.Text;
using Actors.TestKit;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>The journal had an assembly of its own. Its name is in stored data, on the wire, and in copied settings.</summary>
public sealed class FormerAssemblyTests
{
    private const string Former = "Actors.Persistence";

    [Theory]
    [InlineData("akka.persistence.journal.b.class", "ReplicatedJournal")]
    [InlineData("my-snapshots.class", "ReplicatedSnapshotStore")]
    [InlineData("akka.coordination.lease.slow.lease-class", "ReplicatedLease")]
    public async Task A_copied_block_with_the_former_assembly_is_refused_with_the_new_line(string setting, string plugin)
    {
        var hocon = $"{setting} = \"Actors.Persistence.{plugin}, {Former}\"";

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => StartAsync(hocon));

        Assert.Contains($"write {setting} = \"Actors.Persistence.{plugin}, Actors.Application\"", refusal.Message);
    }

    [Fact]
    public async Task A_failure_travels_under_the_name_that_the_last_release_reads()
    {
        using var host = await StartAsync("");
        var serialization = host.Services.GetRequiredService<ActorSystem>().Serialization;
        var failure = new Status.Failure(new EntityFailedException("the journal has failed", isTransient: true));
        var serializer = serialization.FindSerializerFor(failure);

        var bytes = serializer.ToBinary(failure);
        var copy = serialization.Deserialize(bytes, serializer.Identifier, Serialization.ManifestFor(serializer, failure));

        Assert.Contains($"Actors.EntityFailedException, {Former}", Encoding.Latin1.GetString(bytes));
        Assert.True(copy is Status.Failure { Cause: EntityFailedException { IsTransient: true } });
        await host.StopAsync();
    }

    [Fact]
    public async Task An_offset_that_Akka_has_stored_with_the_former_assembly_is_read()
    {
        using var host = await StartAsync("");
        var json = new NewtonSoftJsonSerializer((ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>());
        var stored = Encoding.UTF8.GetBytes($$"""{"$type":"Actors.Persistence.GroupOffsets, {{Former}}","Positions":[12,0,7]}""");

        Assert.Equal(GroupOffsets.Parse("12.0.7"), json.FromBinary(stored, typeof(object)));
        await host.StopAsync();
    }

    private static async Task<IHost> StartAsync(string hocon)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.AddActors("shop", shop => shop.ConfigureAkka(akka => akka.AddHocon(hocon, HoconAddMode.Prepend))).Services.AddTestNode();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
