using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;

namespace Actors.Application.Tests;

/// <summary>The plugins store with the serializer that the application has chosen.</summary>
public sealed class SerializerTests : JournalNode
{
    private static readonly string Bound = $$"""
        akka.actor { serializers.own = "{{typeof(MoneySerializer).AssemblyQualifiedName}}", serialization-bindings."System.Object" = own }
        """;

    [Fact, Gate]
    public async Task The_binding_of_all_objects_is_used_and_earlier_records_stay_readable()
    {
        var client = await StartClientAsync("");
        await client.WriteAsync([new Persistent("earlier", 1, "account")], after: 0);

        client = await StartClientAsync(Bound);
        await client.SaveIfNewerAsync(new SelectedSnapshot(new SnapshotMetadata("account", 1, DateTime.UtcNow), new Money("500")));
        client = await StartClientAsync(Bound);     // Akka remembers the first choice for a type
        await client.WriteAsync([new Persistent(new Money("700"), 2, "account")], after: 1);

        var (events, _) = await client.ReplayAsync("account", 1, 2, 2);
        Assert.Equal(["earlier", "700 cents"], events.Select(item => $"{item.Payload}"));
        Assert.Equal("500 cents", $"{(await client.LoadSnapshotAsync("account"))!.Snapshot}");
    }

    [Theory]
    [InlineData("", "json", null)]
    [InlineData("plugin.serializer = json", "json", "json")]
    [InlineData("", "own", "own")]
    public void A_serializer_that_the_application_names_is_kept(string own, string handedOver, string? chosen)
        => Assert.Equal(chosen, new PluginSettings($"a = 1\n{own}").SerializerOf("plugin", $"serializer = {handedOver}"));

    private async Task<PluginClient> StartClientAsync(string settings)
    {
        await StartAsync(settings: settings);
        return Client(JournalPlugins.Replicated);
    }

    /// <summary>Has its data in a private field, which JSON leaves out.</summary>
    public sealed class Money(string cents)
    {
        public override string ToString() => $"{cents} cents";
    }

    public sealed class MoneySerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 4_711;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes($"{(Money)obj}".Split(' ')[0]);

        public override object FromBinary(byte[] bytes, Type type) => new Money(Encoding.UTF8.GetString(bytes));
    }
}
