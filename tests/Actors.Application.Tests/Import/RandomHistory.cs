using Actors.Persistence.Import;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Actors.Application.Tests;

/// <summary>Does to Akka.Persistence.Sql what an application and its operators do in years.</summary>
internal sealed class RandomHistory(ActorSystem system, TestDatabase database, Random random)
{
    public static readonly string[] Ids = ["cart-1", "cart-2", "cart-10", "order/ü 7", "/system/sharding/carts", "x", "only-snapshots"];
    public static readonly string[] Tags = ["red", "green", "old"];

    private static readonly JournalPlugins Sql = SqlPlugins.Stock;

    private readonly PluginClient _client = new(system, Sql, CancellationToken.None);
    private readonly IActorRef _snapshots = Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(Sql.SnapshotStore);
    private readonly SqlTable _events = database.TableOf(system.Settings.Config, Sql.Journal, "journal");
    private readonly Dictionary<string, long> _highest = Ids.ToDictionary(id => id, _ => 0L);
    private readonly List<Func<bool, Task>> _open = [];
    private int _saves;

    /// <summary>Lets the plugins create their tables.</summary>
    public async Task BeginAsync()
    {
        await _client.LoadSnapshotAsync(Ids[0]);
        await _client.ReplayAsync(Ids[0], 1, 1, 1);
        if (database.Mapping == "mysql")        // the plugin makes these columns large enough only for MySQL itself
        {
            var snapshots = database.TableOf(system.Settings.Config, Sql.SnapshotStore, "snapshot");
            await database.ExecuteAsync($"ALTER TABLE {_events.Name} MODIFY {_events["message"]} LONGBLOB");
            await database.ExecuteAsync($"ALTER TABLE {snapshots.Name} MODIFY {snapshots["snapshot"]} LONGBLOB");
        }

        await WriteAsync(Ids[0]);
    }

    public Task StepAsync()
    {
        var id = Ids[random.Next(Ids.Length - 1)];
        var any = Ids[random.Next(Ids.Length)];
        return random.Next(100) switch
        {
            < 45 => WriteAsync(id),
            < 55 => OpenAsync(id),
            < 62 => SettleAsync(),
            < 72 => DeleteAsync(id),
            < 74 => RemoveByHandAsync(id),
            < 90 => SaveSnapshotAsync(any),
            < 95 => AskSnapshotsAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(new SnapshotMetadata(any, _highest[any], default))),
            _ => AskSnapshotsAsync<DeleteSnapshotsSuccess>(new DeleteSnapshots(any, new(random.NextInt64(_highest[any] + 2)))),
        };
    }

    /// <summary>Ends the open transactions.</summary>
    public async Task SettleAsync()
    {
        foreach (var end in _open)
            await end(random.Next(4) > 0);
        _open.Clear();
    }

    private Task WriteAsync(string id)
    {
        _highest[id] += random.Next(12) == 0 ? random.Next(1, 3_000) : 0;      // rejected events leave a gap
        return _client.WriteAsync([.. Enumerable.Range(0, random.Next(1, 7)).Select(_ => new Persistent(Event(), ++_highest[id], id))], 0);
    }

    private object Event()
    {
        var text = Text();
        return random.Next(6) switch
        {
            0 => new Old(text),
            1 => new Tagged(text, [Tags[random.Next(2)]]),
            2 => new Tagged(new Added(text), Tags[..2]),
            _ => new Added(text),
        };
    }

    /// <summary>Some are too large for a run, and some for an entry of the log.</summary>
    private string Text() => $"{random.Next()}".PadRight(random.Next(40) switch { 0 => 100_000, 1 or 2 => 700, _ => 0 }, '.');

    private async Task OpenAsync(string id) => _open.Add(await LateRow.BeginAsync(database, _events, id, ++_highest[id]));

    // An open transaction would block these.
    private async Task DeleteAsync(string id)
    {
        await SettleAsync();
        await _client.DeleteEventsAsync(id, random.Next(3) == 0 ? _highest[id] : _highest[id] - random.Next(8));
    }

    private async Task RemoveByHandAsync(string id)
    {
        await SettleAsync();
        var (number, which) = (_highest[id] - random.Next(4), random.Next(2) == 0 ? "=" : "<=");
        if (id != Ids[0])       // an empty table is refused
            await database.ExecuteAsync(
                $"DELETE FROM {_events.Name} WHERE {_events.Id} = '{id}' AND {_events["sequence-number"]} {which} {number}");
    }

    /// <summary>It often replaces one with the same number.</summary>
    private Task SaveSnapshotAsync(string id) => AskSnapshotsAsync<SaveSnapshotSuccess>(
        new SaveSnapshot(new SnapshotMetadata(id, _highest[id], DateTime.UnixEpoch.AddMinutes(++_saves)), new Added(Text())));

    private async Task AskSnapshotsAsync<TSuccess>(object request) => Assert.IsType<TSuccess>(await _snapshots.Ask(request));

    public sealed record Added(string Text);

    public sealed record Old(string Text);

    /// <summary>Tags an old event, and reads it as two.</summary>
    public sealed class Splitter : IEventAdapter
    {
        public string Manifest(object evt) => "v1";

        public object ToJournal(object evt) => new Tagged(evt, ["old"]);

        public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Create(evt, new Added($"manifest '{manifest}'"));
    }
}
