using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Serialization;

namespace Actors.Application.Tests;

/// <summary>An actor changes the objects that it has just given to a plugin. The plugin's actor takes them only afterwards.</summary>
public sealed class ChangedStateTests : SqlNode
{
    private const string Own = "own", OwnMailbox = "own-mailbox";

    private static readonly string Settings = $$"""
        akka.actor.serializers.seats = "{{typeof(SeatsSerializer).AssemblyQualifiedName}}"
        akka.actor.serialization-bindings { "{{typeof(Seats).FullName}}, Actors.Application.Tests" = seats }
        with-mailbox { type = Dispatcher, mailbox-type = "Akka.Dispatch.UnboundedDequeBasedMailbox" }
        akka.persistence.journal {
          {{Own}}.class = "Actors.Persistence.ReplicatedJournal, Actors.Application"
          {{OwnMailbox}} { class = "Actors.Persistence.ReplicatedJournal, Actors.Application", plugin-dispatcher = with-mailbox }
        }
        akka.persistence.snapshot-store {
          {{Own}}.class = "Actors.Persistence.ReplicatedSnapshotStore, Actors.Application"
          {{OwnMailbox}} { class = "Actors.Persistence.ReplicatedSnapshotStore, Actors.Application", plugin-dispatcher = with-mailbox }
        }
        """;

    private enum Call
    {
        SaveSnapshot,
        Persist,
        PersistAll,
        PersistAsync,
        PersistAllAsync,
    }

    [Fact, Gate]
    public async Task Each_plugin_id_encodes_a_snapshot_or_an_event_once_and_before_its_actor_goes_on()
    {
        await StartAsync(settings: Settings);

        foreach (var name in new[] { "replicated", Own, OwnMailbox })
            await AssertEachCallAsync(new JournalPlugins($"akka.persistence.journal.{name}", $"akka.persistence.snapshot-store.{name}"));
    }

    [Fact, Gate]
    public async Task The_id_of_an_SQL_plugin_encodes_before_its_actor_goes_on_after_the_switch()
    {
        await FillAsync("cart", 1);
        await StartAsync(new SqlImportOptions { Switch = true }, Settings);

        await AssertEachCallAsync(Sql);
    }

    [Fact, Gate]
    public async Task A_snapshot_that_cannot_be_encoded_fails_by_a_message_and_the_actor_goes_on()
    {
        await StartAsync(settings: Settings);
        var hall = Sys.ActorOf(Props.Create(() => new Hall("hall", JournalPlugins.Replicated)));

        var failure = await hall.Ask<SaveSnapshotFailure>(new Store(Call.SaveSnapshot, new Seats { IsBroken = true }), Limit);

        Assert.IsType<FormatException>(failure.Cause);
        await hall.Ask<SaveSnapshotSuccess>(new Store(Call.SaveSnapshot, new Seats()), Limit);
    }

    private async Task AssertEachCallAsync(JournalPlugins plugins)
    {
        foreach (var call in Enum.GetValues<Call>())
        {
            var (id, seats) = ($"{call}", new Seats { Text = "at the call" });
            var hall = Sys.ActorOf(Props.Create(() => new Hall(id, plugins)));

            await hall.Ask<object>(new Store(call, seats), Limit);

            var stored = call is Call.SaveSnapshot
                ? (await Client(plugins).LoadSnapshotAsync(id))!.Snapshot
                : (await Client(plugins).FindAsync(id, 1))!.Payload;
            Assert.Equal("at the call", ((Seats)stored).Text);
            Assert.Equal([hall], seats.Encoders);
        }
    }

    public sealed class Seats
    {
        public string Text { get; set; } = "";

        public bool IsBroken { get; init; }

        /// <summary>The actors in whose turns it was encoded.</summary>
        public List<IActorRef?> Encoders { get; } = [];
    }

    public sealed class SeatsSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 9471;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj)
        {
            var seats = (Seats)obj;
            seats.Encoders.Add(ActorCell.GetCurrentSelfOrNoSender());
            return seats.IsBroken ? throw new FormatException("no form") : Encoding.UTF8.GetBytes(seats.Text);
        }

        public override object FromBinary(byte[] bytes, Type type) => new Seats { Text = Encoding.UTF8.GetString(bytes) };
    }

    private sealed record Store(Call Call, Seats Seats);

    private sealed class Hall : ReceivePersistentActor
    {
        private IActorRef _caller = ActorRefs.Nobody;

        public Hall(string id, JournalPlugins plugins)
        {
            (PersistenceId, JournalPluginId, SnapshotPluginId) = (id, plugins.Journal, plugins.SnapshotStore);
            Command<Store>(OnStore);
            Command<Seats>(seats => seats.Text = "changed by the next message");
            Command<ISnapshotResponse>(response => _caller.Tell(response));
        }

        public override string PersistenceId { get; }

        private void OnStore(Store store)
        {
            _caller = Sender;
            Self.Tell(store.Seats);
            switch (store.Call)
            {
                case Call.SaveSnapshot:
                    SaveSnapshot(store.Seats);
                    store.Seats.Text = "changed by the same handler";
                    break;
                case Call.Persist:
                    Persist(store.Seats, Reply);
                    break;
                case Call.PersistAll:
                    PersistAll([store.Seats], Reply);
                    break;
                case Call.PersistAsync:
                    PersistAsync(store.Seats, Reply);
                    break;
                case Call.PersistAllAsync:
                    PersistAllAsync([store.Seats], Reply);
                    break;
            }
        }

        private void Reply(Seats seats) => _caller.Tell(seats);
    }
}
