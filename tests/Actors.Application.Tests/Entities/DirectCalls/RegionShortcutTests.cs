using System.Globalization;
using Actors.Application.Tests.Durable;
using Actors.Calls;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Xunit.Abstractions;

namespace Actors.Application.Tests.Calls;

/// <summary>Asks that pass idle mailboxes, from a member that runs the entity and from one that does not.</summary>
[Gate]
public sealed class RegionShortcutTests(ITestOutputHelper output) : IAsyncLifetime, IAsyncDisposable
{
    private const string Role = "akka.cluster.roles = [books]";

    private readonly MixedCluster _cluster = new() { Service = new Knobs() };
    private DiaryApp _proxy = null!;
    private DiaryApp _home = null!;

    private IEnumerable<int> Seen => ((Knobs)_cluster.Service).Seen.Select(number => int.Parse($"{number}", CultureInfo.InvariantCulture));

    public async Task InitializeAsync()
    {
        _proxy = await _cluster.StartNodeAsync(AddBooks);
        _home = await _cluster.StartClientAsync(AddBooks, Role);
        await BookAt(_proxy).Ask(new Script());
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task An_ask_passes_idle_mailboxes_but_not_the_stop_of_its_entity()
    {
        await Eventually.TrueAsync("an ask leaves the proxy at once", () => TrySend(_proxy));
        await Eventually.TrueAsync("an ask reaches the entity at once", () => TrySend(_home));

        _ = BookAt(_home).Ask(new Script("see 1; wait"));
        await Eventually.TrueAsync("the handler waits", () => Seen.Any());
        var entity = await _home.System.ActorSelection("/system/sharding/books/0/ann").ResolveOne(DiaryApp.Patience);
        entity.Tell(StopEntity.Request);

        Assert.False(TrySend(_home));
        ((Knobs)_cluster.Service).Go.SetResult();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_ask_overtakes_a_tell(bool isLocal)
    {
        var count = await TellAndAskAsync(isLocal ? _home : _proxy, until: sent => sent >= 5_000);

        Assert.Equal(Enumerable.Range(0, count), Seen.Distinct());
    }

    [Fact]
    public async Task No_ask_overtakes_a_tell_while_the_shard_moves()
    {
        await MixedCluster.UpAsync(await _cluster.StartClientAsync(AddBooks, Role));
        var stopping = Task.Run(() => _cluster.StopAsync(_home));

        var count = await TellAndAskAsync(_proxy, until: _ => stopping.IsCompleted);

        // A repeated ask may come late.
        var highest = -1;
        foreach (var number in Seen)
        {
            Assert.True(number > highest || !IsTell(number), $"tell {number} has come after {highest}");
            highest = Math.Max(highest, number);
        }

        Assert.Equal(count - 1, highest);
    }

    private static void AddBooks(ActorsBuilder app) => app.AddEntity<Notebook>("books", new ShardOptions { Role = "books" }, shards: 1);

    private static EntityRef BookAt(DiaryApp app) => app.Get<Entities<Notebook>>()["ann"];

    private static bool IsTell(int number) => number % 2 == 0;

    private static bool TrySend(DiaryApp app)
    {
        var request = new EntityRequest { Id = RequestId.New(), Payload = HostParts.Of(app.System).Entities.Messages.Write(new Script()) };
        var shortcut = HostParts.Of(app.System).Plan.Find<DirectCallsFeature>()!.Shortcuts[app.Get<Entities<Notebook>>().Region.Path.Name];
        return shortcut.TrySend(new ShardingEnvelope("ann", request), ActorRefs.Nobody, mayLeave: true);
    }

    /// <summary>Sends bursts of a random length, so that the mailboxes are idle at times. Returns the number of messages.</summary>
    private async Task<int> TellAndAskAsync(DiaryApp caller, Func<int, bool> until)
    {
        var seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var sent = 0;
        do
        {
            List<Task> asks = [];
            for (var pairs = random.Next(1, 5); pairs > 0; pairs--)
            {
                BookAt(caller).Tell(new Script($"see {sent++}"));
                Thread.SpinWait(random.Next(2_000));
                asks.Add(BookAt(caller).Ask(new Script($"see {sent++}")));
            }

            await Task.WhenAll(asks);
        }
        while (!until(sent));
        return sent;
    }
}
