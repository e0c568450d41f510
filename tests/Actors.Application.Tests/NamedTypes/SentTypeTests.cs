using System.Runtime.Serialization;
using System.Text;
using System.Text.Json.Serialization;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Messages with declared names between two actor systems.</summary>
public sealed class SentTypeTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly List<IHost> _hosts = [];
    private readonly Channel<object> _received = Channel.CreateUnbounded<object>();
    private ActorSystem _sender = null!;
    private ActorSystem _receiver = null!;
    private IActorRef _inbox = null!;

    public async Task InitializeAsync()
    {
        _sender = await StartAsync<INewer>();
        _receiver = await StartAsync<IOlder>();
        var inbox = _receiver.ActorOf(Props.Create(() => new Recorder(_received.Writer)));
        var path = inbox.Path.ToStringWithAddress(((ExtendedActorSystem)_receiver).Provider.DefaultAddress);
        _inbox = await _sender.ActorSelection(path).ResolveOne(Limit);
        _receiver.EventStream.Subscribe(inbox, typeof(DisassociatedEvent));
        _receiver.EventStream.Subscribe(inbox, typeof(AssociationErrorEvent));
    }

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_that_cannot_be_sent_or_read_is_dropped_and_the_connection_stays(bool inEnvelope)
    {
        foreach (var bad in (object[])[new Unknown(), new NewShape("many"), new Unlisted(), new Picky(0) { Number = -1 }])
        {
            _inbox.Tell(inEnvelope ? new ShardingEnvelope("cart", bad) : bad);
            _inbox.Tell(inEnvelope ? new ShardingEnvelope("cart", new Picky(1)) : new Picky(1));

            var next = await NextAsync();
            Assert.Equal(new Picky(1), inEnvelope ? Assert.IsType<ShardingEnvelope>(next).Message : next);
        }
    }

    [Theory]
    [InlineData("unknown", "{}", "no type has the name 'unknown' on this node")]
    [InlineData("System.Version, System.Private.CoreLib", "{}", "no type has the name 'System.Version, ")]
    [InlineData("", "{}", "no type has the name ''")]
    [InlineData(null, "{}", "no type has the name ''")]
    [InlineData("picky", "null", "the JSON does not fit the type 'picky': it is null")]
    [InlineData("picky", "{", "the JSON does not fit the type 'picky'")]
    public void Only_a_declared_name_with_fitting_JSON_builds_a_value(string? name, string json, string reason)
    {
        var bytes = Encoding.UTF8.GetBytes(json);

        var error = Assert.Throws<SerializationException>(() => _receiver.Serialization.Deserialize(bytes, 1650, name));

        Assert.StartsWith(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_message_carries_references_to_actors_that_run_or_have_stopped()
    {
        var running = _sender.ActorOf(Props.Create(() => new Recorder(_received.Writer)));
        var stopped = _sender.ActorOf(Props.Empty);
        await stopped.GracefulStop(Limit);

        _inbox.Tell(new References([running, stopped, ActorRefs.Nobody, null]));

        var actors = Assert.IsType<References>(await NextAsync()).Actors;
        Assert.Equal((stopped.Path.Name, ActorRefs.Nobody, null), (actors[1]!.Path.Name, actors[2], actors[3]));
        actors[0]!.Tell("reply");
        Assert.Equal("reply", await NextAsync());
    }

    private Task<object> NextAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(Limit);

    private async Task<ActorSystem> StartAsync<TBase>()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("test", akka => akka
            .AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend)
            .AddHocon(ActorsConfig.Default, HoconAddMode.Append)
            .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
            .WithRemoting("127.0.0.1", 0)
            .WithNamesOf<TBase>());
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
        return _hosts[^1].Services.GetRequiredService<ActorSystem>();
    }

    [JsonDerivedType(typeof(Picky), "picky"), JsonDerivedType(typeof(References), "references")]
    [JsonDerivedType(typeof(OldShape), "shape")]
    private interface IOlder;

    [JsonDerivedType(typeof(Picky), "picky"), JsonDerivedType(typeof(References), "references")]
    [JsonDerivedType(typeof(NewShape), "shape"), JsonDerivedType(typeof(Unknown), "unknown")]
    private interface INewer;

    public sealed record Picky(int Number) : IOlder, INewer
    {
        public int Number { get; init; } = Number >= 0 ? Number : throw new OverflowException();
    }

    public sealed record References(IActorRef?[] Actors) : IOlder, INewer;

    public sealed record OldShape(int Count) : IOlder;

    public sealed record NewShape(string Count) : INewer;

    public sealed record Unknown : INewer;

    public sealed record Unlisted : INewer;

    private sealed class Recorder(ChannelWriter<object> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.TryWrite(message);
    }
}
