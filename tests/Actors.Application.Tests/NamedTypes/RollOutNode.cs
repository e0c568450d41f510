using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>How far a node is in its change to declared names.</summary>
internal enum Stage
{
    WithoutCall,
    Reading,
    Writing,
}

/// <summary>A node of <see cref="RollOutTests"/>. It adds new items to all carts, until it gets the line <c>rest</c>.</summary>
internal sealed class RollOutNode(IServiceProvider services, string run)
{
    public const string Command = "roll-out";
    public const int Carts = 12;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly IActorRef _region = services.GetRequiredService<ActorRegistry>().Get<Cart>();
    private readonly ConcurrentQueue<string> _confirmed = [];
    private readonly int[] _counts = new int[Carts];
    private volatile bool _rests;

    /// <param name="args">The node's name, its stage, a folder, and the ports of n1, n2 and n3.</param>
    public static async Task RunAsync(string[] args)
    {
        var (name, stage) = (args[0], Enum.Parse<Stage>(args[1]));
        var seeds = Array.ConvertAll(args[3..], port => $"127.0.0.1:{port}");
        var config = $$"""
            actors {
              cluster = shop, node = {{name}}, address = "{{seeds[name[1] - '1']}}", initial-nodes = [n1, n2, n3]
              seeds = {{JsonSerializer.Serialize(seeds)}}, data-directory = {{JsonSerializer.Serialize(Path.Combine(args[2], name))}}
            }
            """;
        var answers = Console.Out;
        Console.SetOut(Console.Error);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddReplication(builder.Configuration, app => app.KeepAkkasWays().AddProjection<Total>("total"));
        builder.Services.AddAkka("shop", akka =>
        {
            if (stage is not Stage.WithoutCall)
                akka.WithNamesOf<IMessage>(names => names.ReadOnly = stage is Stage.Reading);
            var extractor = HashCodeMessageExtractor.Create(Carts, _ => null);      // sharding opens its envelopes itself
            var sharding = new ShardOptions { StateStoreMode = StateStoreMode.DData };
            akka.AddHocon(config, HoconAddMode.Prepend)
                .WithShardRegion<Cart>("carts", id => Props.Create(() => new Cart(id)), extractor, sharding);
        });
        using var host = builder.Build();
        await host.StartAsync();
        await new RollOutNode(host.Services, $"{name}-{Environment.ProcessId}").AnswerAsync(answers);
        await host.StopAsync();
        await answers.WriteLineAsync("stopped");
    }

    private async Task AnswerAsync(TextWriter answers)
    {
        var load = Task.WhenAll(Enumerable.Range(0, Carts).Select(LoadAsync));
        while (await Console.In.ReadLineAsync() is { } line and not "stop")
        {
            _rests |= line is "rest";
            if (_rests || load.IsFaulted)
                await load;
            await answers.WriteLineAsync(line switch
            {
                "least" => _counts.Min().ToString(CultureInfo.InvariantCulture),
                "rest" => string.Join(' ', _confirmed),
                "items" => string.Join(' ', await OfAllCartsAsync(ItemsAsync)),
                "forms" => string.Join(' ', (await OfAllCartsAsync(FormsAsync)).Distinct().Order(StringComparer.Ordinal)),
                _ => $"{await services.GetRequiredService<TypedGroup<Added, long>>().QueryAsync(new Count())}",
            });
        }
    }

    private static async Task<IEnumerable<string>> OfAllCartsAsync(Func<int, Task<string[]>> ask) =>
        (await Task.WhenAll(Enumerable.Range(0, Carts).Select(ask))).SelectMany(texts => texts);

    private async Task LoadAsync(int cart)
    {
        // Hosts that start take much of a small machine, so the load leaves them some of it.
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!_rests && await pace.WaitForNextTickAsync())
        {
            var item = $"{run}-{cart}-{_counts[cart]}";
            Assert.Equal(item, (await _region.AskRepeating<Added>(new ShardingEnvelope($"{cart}", new Add(item)), Limit)).Item);
            _confirmed.Enqueue(item);
            _counts[cart]++;
        }
    }

    private async Task<string[]> ItemsAsync(int cart)
    {
        // A whole cart would not fit into a frame of Akka.Remote.
        List<string> items = [];
        while (await _region.AskRepeating<Items>(new ShardingEnvelope($"{cart}", new Show(items.Count)), Limit) is { All: [_, ..] page })
            items.AddRange(page);
        return [.. items];
    }

    /// <summary>The manifest of the cart's last event.</summary>
    private async Task<string[]> FormsAsync(int cart)
    {
        var journal = HostParts.Of(services.GetRequiredService<ActorSystem>()).JournalViews.All()[0];
        var id = (await journal.IdsAsync($"cart-{cart}.", "", 1, onlyWithSkipped: false, default)).Ids[0];
        return [$"'{(await journal.RecordsAsync(RecordKind.Event, id.Id, id.Highest, 1, default)).Records[0].Manifest}'"];
    }

    [JsonDerivedType(typeof(Add), "cart-add"), JsonDerivedType(typeof(Added), "cart-added")]
    [JsonDerivedType(typeof(Show), "cart-show"), JsonDerivedType(typeof(Items), "cart-items")]
    private interface IMessage;

    internal sealed record Add(string Item) : IMessage;

    internal sealed record Added(string Item) : IMessage;

    internal sealed record Show(int From) : IMessage;

    internal sealed record Items(string[] All) : IMessage;

    internal sealed record Count : IQuery<long>;

    private sealed class Cart : ReceivePersistentActor
    {
        private readonly List<string> _items = [];

        public Cart(string id)
        {
            PersistenceId = $"cart-{id}.";
            Recover<SnapshotOffer>(offer => _items.AddRange(((Items)offer.Snapshot).All));
            Recover<Added>(added => _items.Add(added.Item));
            Command<Show>(show => Sender.Tell(new Items([.. _items.Skip(show.From).Take(1_000)])));
            Command<SaveSnapshotSuccess>(_ => { });
            Command<Add>(add => _items.Contains(add.Item), add => Sender.Tell(new Added(add.Item)));
            Command<Add>(add => Persist(new Added(add.Item), added =>
            {
                _items.Add(added.Item);
                Sender.Tell(added);
                if (_items.Count % 50 == 0)
                    SaveSnapshot(new Items([.. _items]));
            }));
        }

        public override string PersistenceId { get; }
    }

    private sealed class Total : StateMachine<Added, long>, IProjection<Added>, IAnswers<Count, long>
    {
        public Added? CommandOf(EventEnvelope envelope) => envelope.Event as Added;

        public long Answer(Count query) => Counter("items").Value;

        protected override long Apply(Added command) => Counter("items").Add(1);
    }
}
