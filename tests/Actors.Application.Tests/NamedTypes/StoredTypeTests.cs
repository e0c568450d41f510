using System.Runtime.Serialization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Serialization;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Events and snapshots before and after an application declares names, and renames its classes.</summary>
public sealed class StoredTypeTests : JournalNode
{
    private const int Fallback = 1;

    private static readonly Line Tea = new("tea", 2, 1.5m);

    private PluginClient Journal => Client(JournalPlugins.Replicated);

    [Fact, Gate]
    public async Task An_operator_sees_the_declared_name_and_plain_JSON()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>());
        await AppendAsync(1, new Ordered(Tea));
        await SaveAsync(new Basket([Tea], new() { ["a"] = [Tea] }));

        const string Line = """{"Item":"tea","Count":2,"Price":1.5}""";
        Assert.Equal((1650, "ordered", $$"""{"Line":{{Line}}}"""), await StoredAsync(RecordKind.Event));
        Assert.Equal((1650, "basket", $$$"""{"Lines":[{{{Line}}}],"Lists":{"a":[{{{Line}}}]}}"""), await StoredAsync(RecordKind.Snapshot));
    }

    [Fact, Gate]
    public async Task A_node_that_only_reads_stores_the_same_bytes_as_one_without_the_call()
    {
        await StartAsync(_ => { });
        await AppendAsync(1, new Ordered(Tea));
        await StartAsync(akka => akka.WithNamesOf<IStored>(names => names.ReadOnly = true));
        await AppendAsync(2, new Ordered(Tea));

        var without = await StoredAsync(RecordKind.Event);
        Assert.Equal((Fallback, ""), (without.Serializer, without.Manifest));
        Assert.Contains($"\"$type\":\"{typeof(Ordered)}, ", without.Json);
        Assert.Equal(without, await StoredAsync(RecordKind.Event, 2));
    }

    [Fact, Gate]
    public async Task The_way_back_ends_at_the_first_roll_out()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>());
        await AppendAsync(1, new Ordered(Tea));

        await StartAsync(akka => akka.WithNamesOf<IStored>(names => names.ReadOnly = true));
        Assert.Equal([new Ordered(Tea)], await EventsAsync());

        await StartAsync(_ => { });
        Assert.Contains("event 1 of 'cart' cannot be read: Cannot find serializer with id [1650]", await FailureAsync());
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_the_fallback_has_stored_is_read_as_the_renamed_classes(bool inSql)
    {
        var plugins = inSql ? Sql : JournalPlugins.Replicated;
        var old = new Before.Position("tea", 2, 1.5m);
        await StartAsync(_ => { });
        await Client(plugins).WriteAsync([new Persistent(new Before.Added(old), 1, "cart")], after: 0);
        await Client(plugins).SaveIfNewerAsync(SnapshotOf(new Before.State([old], new() { ["a"] = [old] })));

        await StartAsync(akka => akka.WithNamesOf<IStored>(names => names
            .AddFormerName<Ordered>(typeof(Before.Added).FullName!)
            .AddFormerName<Basket>(typeof(Before.State).FullName!)
            .AddFormerName<Line>(typeof(Before.Position).FullName!)));
        await Client(plugins).WriteAsync([new Persistent(new Ordered(Tea), 2, "cart")], after: 1);

        var (events, _) = await Client(plugins).ReplayAsync("cart", 1, 2, 2);
        Assert.Equal([new Ordered(Tea), new Ordered(Tea)], events.Select(stored => stored.Payload));
        var basket = Assert.IsType<Basket>((await Client(plugins).LoadSnapshotAsync("cart"))!.Snapshot);
        Assert.Equal([Tea, Tea], [.. basket.Lines, .. basket.Lists["a"]]);
    }

    [Fact, Gate]
    public async Task A_former_name_needs_neither_its_class_nor_its_assembly()
    {
        var stored = """
            {"$id":"1","$type":"Shop.Cart+State, Shop",
            "Lines":{"$type":"Shop.Line[], Shop","$values":[
              {"$id":"2","$type":"Shop.Line, Shop","Item":"tea","Count":{"$":"I2"},"Price":{"$":"M1.5"}}]},
            "Lists":{"$id":"3","$type":"DICTIONARY`2[[System.String, System.Private.CoreLib],[LIST]], System.Private.CoreLib",
              "a":{"$type":"LIST","$values":[{"$ref":"2"}]}}}
            """
            .Replace("DICTIONARY", "System.Collections.Generic.Dictionary", StringComparison.Ordinal)
            .Replace("LIST", "System.Collections.Generic.List`1[[Shop.Line, Shop]], System.Private.CoreLib", StringComparison.Ordinal);
        var hasOwnSetupRun = false;
        await StartAsync(akka => akka
            .AddSetup(NewtonSoftJsonSerializerSetup.Create(_ => hasOwnSetupRun = true))
            .WithNamesOf<IStored>(names => names.AddFormerName<Basket>("Shop.Cart+State"))
            .WithNamesOf<IFewer>(names => names.AddFormerName<Line>("Shop.Line")));

        var basket = Assert.IsType<Basket>(Sys.Serialization.Deserialize(Encoding.UTF8.GetBytes(stored), Fallback, ""));

        Assert.Equal([Tea, Tea], [.. basket.Lines, .. basket.Lists["a"]]);
        Assert.True(hasOwnSetupRun);
    }

    [Fact, Gate]
    public async Task The_fallback_does_not_write_a_class_that_would_be_read_as_another()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>(names => names.AddFormerName<Line>(typeof(Before.Position).FullName!)));

        var error = Assert.Throws<SerializationException>(() => Sys.Serialization.Serialize(new Before.Position("tea", 1, 1)));

        Assert.Contains("whose former name it has", error.Message);
    }

    [Fact, Gate]
    public async Task An_event_with_an_unknown_name_is_unreadable_until_it_is_skipped()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>());
        await AppendAsync(1, new Basket([], []));
        await AppendAsync(2, new Ordered(Tea));

        await StartAsync(akka => akka.WithNamesOf<IFewer>());

        Assert.Contains("event 1 of 'cart' cannot be read: no type has the name 'basket' on this node", await FailureAsync());
        var query = await Assert.ThrowsAsync<SerializationException>(() => AllAsync(Queries.CurrentAllEvents(Offset.NoOffset())));
        Assert.Contains("no type has the name 'basket'", query.Message);
        Assert.Equal("basket", (await StoredAsync(RecordKind.Event)).Manifest);
        await HostParts.Of(Sys).JournalViews.All()[0].MarkAsync("cart", 1, isSkipped: true, "ops", "removed", default);
        Assert.Equal([new Ordered(Tea)], await EventsAsync());
    }

    [Fact, Gate]
    public async Task A_value_that_would_lose_data_or_has_no_name_is_not_stored()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>());
        var lossy = new Lossy();
        lossy.Add();

        var lost = await Assert.ThrowsAsync<InvalidOperationException>(() => AppendAsync(1, lossy));
        var nameless = await Assert.ThrowsAsync<InvalidOperationException>(() => AppendAsync(1, new Unlisted()));

        Assert.Contains("Lossy.Count would lose its data in JSON", lost.Message);
        Assert.Contains($"{typeof(Unlisted)} has no declared name", nameless.Message);
        Assert.Empty(await EventsAsync());
    }

    [Fact, Gate]
    public async Task The_codec_of_the_options_writes_and_reads()
    {
        await StartAsync(akka => akka.WithNamesOf<IStored>(names => names.Codec = new JsonCodec(JsonSerializerOptions.Web)));
        await AppendAsync(1, new Ordered(Tea));

        Assert.Equal("""{"line":{"item":"tea","count":2,"price":1.5}}""", (await StoredAsync(RecordKind.Event)).Json);
        Assert.Equal([new Ordered(Tea)], await EventsAsync());
    }

    private static SelectedSnapshot SnapshotOf(object state) => new(new SnapshotMetadata("cart", 1, DateTime.UtcNow), state);

    private Task StartAsync(Action<AkkaConfigurationBuilder> more)
    {
        More = more;
        return StartAsync();
    }

    private Task AppendAsync(long number, object payload) => Journal.WriteAsync([new Persistent(payload, number, "cart")], number - 1);

    private Task<bool> SaveAsync(object state) => Journal.SaveIfNewerAsync(SnapshotOf(state));

    private async Task<IEnumerable<object>> EventsAsync() =>
        (await Journal.ReplayAsync("cart", 1, long.MaxValue, long.MaxValue)).Events.Select(stored => stored.Payload);

    private async Task<string> FailureAsync() => (await Assert.ThrowsAsync<InvalidOperationException>(EventsAsync)).Message;

    private async Task<(int? Serializer, string Manifest, string Json)> StoredAsync(RecordKind kind, long number = 1)
    {
        var record = (await HostParts.Of(Sys).JournalViews.All()[0].RecordsAsync(kind, "cart", number, 1, default)).Records[0];
        return (record.Serializer, record.Manifest, Encoding.UTF8.GetString(record.Payload!.Value.Span));
    }

    [JsonDerivedType(typeof(Ordered), "ordered"), JsonDerivedType(typeof(Basket), "basket"), JsonDerivedType(typeof(Lossy), "lossy")]
    private interface IStored;

    [JsonDerivedType(typeof(Ordered), "ordered")]
    private interface IFewer;

    public sealed record Line(string Item, int Count, decimal Price);

    public sealed record Ordered(Line Line) : IStored, IFewer;

    public sealed record Basket(Line[] Lines, Dictionary<string, List<Line>> Lists) : IStored;

    public sealed record Unlisted : IStored;

    public sealed class Lossy : IStored
    {
        private int _count;

        public int Count => _count;

        public void Add() => _count++;
    }

    /// <summary>The same classes in an earlier release of the application.</summary>
    private static class Before
    {
        public sealed record Position(string Item, int Count, decimal Price);

        public sealed record Added(Position Line);

        public sealed record State(Position[] Lines, Dictionary<string, List<Position>> Lists);
    }
}
