using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Swarms;
using Actors.Typed;
using Akka.Event;

namespace Actors.Tests.TypedTests;

public sealed partial class StoredDataWarningTests
{
    [Theory, Gate]
    [InlineData("read", true, 1, "'lines' of the state machine Shop, a stored Line has the unknown member 'Note'")]
    [InlineData("read", false, 3, "'lines' of the state machine Shop, a stored Line has the unknown member 'Note'")]
    [InlineData("list", true, 1, "'history' of the state machine Shop, a stored Line has the unknown member 'Note'")]
    [InlineData("miss", true, 1, "'seen' of the state machine Shop, a stored key of the type Line no longer encodes to its bytes")]
    [InlineData("unreadable", false, 3, "'lines' of the state machine Shop, a stored key of the type Int32 no longer encodes")]
    [InlineData("store", true, 0, "")]
    public void Each_node_that_meets_unfit_data_warns_once_and_quotes_no_value(string command, bool runsOnce, int nodes, string line)
    {
        var settings = SimSettings.Of(3).WithKeyspace("shops", 1);
        var keyspace = settings.Keyspaces[0] with { StateMachine = () => new Shop(runsOnce) };
        using var cluster = new SimCluster(1, settings with { Keyspaces = [keyspace] }).Begin();
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(5));
        var warnings = new LogListener<Warning>(cluster).Events;
        var client = new TypedGroup<string, bool>(cluster["n1"].Node.Replication.Keyspace("shops").Of("secret"));
        cluster.Await(client.SubmitAsync("store"));

        for (var i = 0; i < 5; i++)
            Assert.True(cluster.Await(client.SubmitAsync(command)));
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal(nodes, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(line, $"{warning.Message}", StringComparison.Ordinal));
        Assert.All(warnings, warning => Assert.DoesNotContain("secret", $"{warning.Message}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("""{"Lines":{"a":{"Count":1}},"Total":1,"Removed":2}""", "")]
    [InlineData("""{"New":null,"Lines":{"a":{"Note":[{}],"Count":1}}}""", "Line.Note Order.New")]
    [InlineData("""{"Size":{"Width":1,"Depth":2}}""", "Size.Depth")]
    [InlineData("""{"Payment":{"$type":"card","Number":1}}""", "")]
    [InlineData("""{"Payment":{"$type":"card","Bank":2,"Number":1}}""", "Card.Bank")]
    [InlineData("""{"Open":{"Any":1},"New":1}""", "Order.New")]
    public void Unknown_members_are_found_at_any_depth_and_change_no_value(string json, string members)
    {
        foreach (var codec in new[] { JsonCodec.Default, new JsonCodec(Generated.Default.Options) })
        {
            var lossless = (LosslessJson)codec.Lossless;
            var bytes = Encoding.UTF8.GetBytes(json);

            var order = lossless.Decode<Order>(bytes, out var unknown);

            Assert.Equal(members, string.Join(' ', unknown.Select(each => $"{each.Type.Name}.{each.Member}").Order()));
            Assert.Equal(codec.Encode(lossless.Decode<Order>(bytes)), codec.Encode(order));
        }
    }

    [Fact]
    public void A_codec_that_refuses_unknown_members_still_does()
    {
        var codec = new JsonCodec(new JsonSerializerOptions { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow });

        Assert.Throws<JsonException>(() => ((LosslessJson)codec.Lossless).Decode<Line>("""{"Note":1}"""u8, out _));
    }

    internal sealed record Line(int Count);

    internal sealed record NotedLine(int Count, string Note);

    internal record struct Size(int Width);

    [JsonDerivedType(typeof(Card), "card")]
    internal abstract record Payment;

    internal sealed record Card(int Number) : Payment;

    internal sealed class Open
    {
        [JsonExtensionData]
        public Dictionary<string, object>? Rest { get; set; }
    }

    internal sealed record Order(Dictionary<string, Line>? Lines, Size? Size, Payment? Payment, Open? Open)
    {
        public int Total => Lines?.Count ?? 0;

        [JsonIgnore]
        public int Removed { get; set; }
    }

    [JsonSerializable(typeof(Order))]
    [JsonSerializable(typeof(JsonElement))]
    internal sealed partial class Generated : JsonSerializerContext;

    /// <summary>Stores with the types of one release, and reads with those of another.</summary>
    private sealed class Shop(bool runsOnce) : StateMachine<string, bool>
    {
        protected override bool RunsOnce => runsOnce;

        protected override bool Apply(string command) => command switch
        {
            "read" => Dictionary<string, Line>("lines")["secret"] == new Line(2),
            "list" => List<Line>("history").Single() == new Line(2),
            "miss" => !Set<Line>("seen").Contains(new Line(2)),
            "unreadable" => !Dictionary<int, Line>("lines").ContainsKey(1),
            _ => Store(new NotedLine(2, "secret")),
        };

        private bool Store(NotedLine line)
        {
            Dictionary<string, NotedLine>("lines")["secret"] = line;
            Set<NotedLine>("seen").Add(line);
            List<NotedLine>("history").Add(line);
            return List<NotedLine>("history")[0] == line;
        }
    }
}
