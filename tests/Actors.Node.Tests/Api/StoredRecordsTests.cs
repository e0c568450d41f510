using System.Text;
using Actors.Broadcast;
using Actors.Delivery;
using Actors.Edge.Certificates;
using Actors.Edge.Control;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Replication.Order;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Storage;
using Actors.Wire;
using Akka.Actor;
using Guarantee = Actors.Delivery.Guarantee;
using Inbox = Actors.Delivery.Inbox;
using static Actors.Testing.Entries;
using static Actors.Testing.StoredBytes;

namespace Actors.Tests.Api;

/// <summary>The bytes of everything that a node writes to its disk and into a backup, one example of each.</summary>
/// <remarks>The rule that they follow is in <c>src/Actors/Storage/README.md</c>, under Stored records.</remarks>
[Trait("Part", "checks")]
public sealed class StoredRecordsTests
{
    private const long Time = 1_800_000_000_000;
    private static readonly NodeId N1 = new("n1");
    private static readonly Incarnation Life = new(7);
    private static readonly GroupTerms Terms = new(2, Limits, 300);
    private static readonly ViewRecord FirstView = new(View("n1", "n2").WithLearner(Member("n3", 5)), CommitRule.Majority, Limits) { Losses = [new Loss(At(2, 9), 4)] };

    [Fact]
    public async Task The_bytes_of_every_stored_record_are_the_approved_ones() =>
        Require("StoredRecords",
        [
            .. Group(), .. Log(), .. States(), .. StatesWithTerms(), .. Keyspaces(), .. Backlog(), .. Links(), .. Identity(),
            .. WriteAheadLog(), .. await BackupAsync(),
        ]);

    [Fact]
    public void The_definition_of_a_created_group_and_the_keys_of_its_generation_are_the_approved_ones()
    {
        var created = new Actors.Clustering.Definition("carts", false, new Dictionary<string, string> { ["commit"] = "all" })
        {
            Generation = 2,
            State = Actors.Clustering.DefinitionState.Deleted,
            FirstRevision = Time,
            Founders = [N1],
            Late = [new("n2")],
        };

        Require("StoredDefinitions",
            [Line(created.Key, created.ToRow().Value), Line("key of its first entry", new GroupKeys(created.Group).Genesis)]);
    }

    /// <summary>Another hash function would raise false alarms during an upgrade.</summary>
    [Fact]
    public void The_running_hash_is_the_approved_one()
    {
        using var store = new InMemoryStore();
        var space = new StateSpace(store, Keys.State(0)) { LibraryLevel = GroupLevel.RunningHashes };
        var hash = new RunningHash(space);
        space.Begin();
        space.Put([1], [2]);
        space.Delete([3]);
        space.Commit();
        hash.Add(4, new Applied(Outcome.Ok, "reply"u8.ToArray(), 4, ""));
        hash.NoteCheck(5);
        hash.Save();

        Require("StoredRunningHash", [Line("key", RunningHash.Key), Line("record", space.GetFull(RunningHash.Key)!)]);
    }

    /// <summary>The control group stores JSON, so a new name of a property is a new layout.</summary>
    [Fact]
    public async Task The_commands_and_the_state_of_the_control_group_are_the_approved_ones()
    {
        var group = new AppliedGroup(new ControlMachine());
        var edition = new Edition("settings", "hash", Asks: true, ["site.test"], ["origin.test"], new Dictionary<string, long> { ["origin.test"] = 1000 });
        var created = await ChangeAsync(new(ControlOperation.Create, "shop") { Edition = edition });
        await ChangeAsync(new(ControlOperation.Set, "site.test") { Revision = created.Revision, Edition = edition, FirstEdges = ["e1"] });
        await ChangeAsync(new(ControlOperation.Invalidate, "site.test") { Targets = ["/page"] });
        await ChangeAsync(new(ControlOperation.AddKey) { Key = new SigningKey("key", "group", "PEM") });
        await group.TrySubmitAsync(Json.Write(new ControlRequest(ControlOperation.Draw, "origin.test") { Draw = new Draw(1, 2, 3, 4, new DateOnly(2027, 1, 2), 5, 6) }));

        Require("StoredControlRecords",
        [
            .. Enum.GetValues<ControlOperation>().Select(operation => $"operation {operation}: {(int)operation}"),
            .. group.Commands.Select(command => $"command: {Encoding.UTF8.GetString(command)}"),
            .. group.State.Select(pair => $"state: {Encoding.UTF8.GetString(pair.Key)} = {Encoding.UTF8.GetString(pair.Value)}"),
        ]);

        async Task<Change> ChangeAsync(ControlRequest request) => Json.Read<Change>((await group.TrySubmitAsync(Json.Write(request))).Payload.Span);
    }

    [Fact]
    public void The_records_of_certificates_are_the_approved_ones()
    {
        var (key, time) = (new SealedKey(KeySeal.Of(new string('a', 32))!.Ids[0], [1, 2, 3]), DateTimeOffset.UnixEpoch);
        var record = new HostCertificate("site.test", 7)
        {
            Issued = new("PEM", key, "directory", time, time),
            Attempt = new(time, "directory", key, IsRepeat: true, "order", "token.thumbprint"),
        };
        object[] records =
        [
            new ControlRequest(ControlOperation.AddAccount, "account") { AccountKey = key },
            new ControlRequest(ControlOperation.SetCertificate) { Certificate = record },
            new Change(7) { Certificate = record },
        ];
        Require("StoredCertificateRecords", [.. records.Select(each => Encoding.UTF8.GetString(Json.Write(each)))]);
    }

    private static IEnumerable<string> Group()
    {
        var record = new GroupRecord(new Epoch(3), FirstView.View, [Member("n1")], [Member("n2")], 2, "genesis"u8.ToArray()) { Reader = Member("n2"), Losses = FirstView.Losses };
        foreach (var (kind, keys) in new[] { ("group", Keys), ("group in memory", new GroupKeys(Entries.Group, isVolatile: true)) })
        {
            yield return Line($"{kind}, key of its promise", keys.Promise);
            yield return Line($"{kind}, key of its past", keys.Past);
            yield return Line($"{kind}, key of its membership", keys.Membership);
            yield return Line($"{kind}, key of the log's base", keys.Base);
            yield return Line($"{kind}, key of its first entry", keys.Genesis);
            yield return Line($"{kind}, key of its record", keys.Record);
            yield return Line($"{kind}, key of what it was told of losses", keys.Losses);
            yield return Line($"{kind}, key of entry 258", keys.Entry(258));
            yield return Line($"{kind}, key of entry 258 that was put aside", keys.Aside(new Epoch(3), 258));
            yield return Line($"{kind}, key of a state", keys.State(1).Of("key"u8));
        }

        yield return Line("promise", new Promise(new Epoch(3), Member("n1"), TimeSpan.FromSeconds(1)).Encode());
        yield return Line("membership", new MembershipRecord(Member("n1", 4), 17, At(2, 9)).Encode());
        yield return Line("what a replica was told of losses", new LossRecord([new Loss(At(2, 9), 0)], [new Loss(At(3, 9), 0)], 4).Encode());
        yield return Line("base of a log", new LogBase(At(3, 17), 5, Time, 1).Encode());
        yield return Line("record of a group that a directory holds", record.Encode());
        yield return Line("key of a group's last change of mode", Keys.Mode);
        yield return Line("change of mode", new ModeRecord(new GroupMode(Protocol.Chain, CommitRule.All, ViewAuthority.Directory, ReadGuard.Any), At(2, 17), record).Encode());
    }

    private static IEnumerable<string> Log()
    {
        EntryDraft[] drafts =
        [
            new(EntryKind.View, default, 0, 0, default, FirstView.Encode()),
            new(EntryKind.Register, default, 0, 0, default, default),
            new(EntryKind.Command, At(1, 2), 3, 2, "token"u8.ToArray(), "command"u8.ToArray()),
            new(EntryKind.Operation, At(1, 2), 4, 2, default, Operation.RestoreChunk(5, 6, "chunk"u8.ToArray()).Encode()),
            new(EntryKind.Terms, default, 0, 0, default, Terms.Encode()),
            new(EntryKind.Change, default, 0, 0, default, default),
        ];
        Assert.Equal(Enum.GetValues<EntryKind>(), drafts.Select(draft => draft.Kind).Order());
        return drafts.Select(draft => Line($"log entry, {draft.Kind}", LogEntry.Create(At(1, 258), 5, Time, draft).Frame.Span));
    }

    private static IEnumerable<string> States() =>
    [
        .. State(
            "key-value",
            new KeyValueMachine(),
            StateSpace.CoreSpace,
            KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = "key"u8, Value = "value"u8 }),
            KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Increment, Key = "count"u8, Delta = 5 })),
        .. State(
            "directory",
            new DirectoryMachine(),
            StateSpace.MachineSpace,
            DirectoryCodec.Write(new FoundGroup(new GroupId("whole"), N1, Life, [N1], 1, Limits)),
            DirectoryCodec.Write(new FoundGroup(new GroupId("begun"), N1, Life, [N1, new NodeId("n2")], 2, Limits))),
        .. State("order", new OrderMachine(), StateSpace.MachineSpace, OrderCodec.WriteCommand(new OrderedEntries(0, N1, 7, 1, [(byte[])[1, 2], (byte[])[3]]), 100, 1000)),
        Line("view of a broadcast group", BroadcastCodec.Encode(new GroupView(3, [new ParticipantId(N1, 7)], 1, 2, true) { After = At(2, 9) })),
    ];

    /// <summary>The state after some applied entries: position and view, sessions, tokens, and the pairs of the state machine.</summary>
    /// <param name="name">The name of the kind of group.</param>
    /// <param name="machine">Applies the commands.</param>
    /// <param name="from">The first part to list. The parts before the state machine's are the same in every group.</param>
    /// <param name="commands">The commands. Each gets its own token.</param>
    private static IEnumerable<string> State(string name, IStateMachine machine, byte from, params byte[][] commands)
    {
        using var store = new InMemoryStore();
        var applier = new Applier(machine, new StateSpace(store, Keys.State(0)), eventsKept: 10);
        var begin = Operation.BeginFileRestore(5, 6, applier.StateMachine).Encode();
        EntryDraft[] drafts =
        [
            new(EntryKind.View, default, 0, 0, default, FirstView.Encode()),
            new(EntryKind.Register, default, 0, 0, default, default),
            new(EntryKind.Operation, At(1, 2), 1, 1, default, begin),
            new(EntryKind.Operation, At(1, 2), 2, 1, default, Operation.EndRestore(5, 0, null).Encode()),
            .. commands.Select((command, i) => new EntryDraft(EntryKind.Command, At(1, 2), i + 3, 2, Encoding.UTF8.GetBytes($"token {i}"), command)),
        ];
        foreach (var (i, draft) in drafts.Index())
            Assert.Equal(Outcome.Ok, applier.Apply(LogEntry.Create(At(1, i + 1), applier.Hash, Time, draft)).Outcome);
        store.Write(applier.TakeFlush(), sync: false);
        return [.. store.Scan(Table.State, Keys.State(0).Of([from]), null).Select(pair => Pair($"state, {name}", pair))];
    }

    /// <summary>The additional records of a group above the first level, and the changes that are kept for watchers.</summary>
    private static IEnumerable<string> StatesWithTerms()
    {
        using var store = new InMemoryStore();
        var applier = new Applier(new KeyValueMachine(), new StateSpace(store, Keys.State(0)), eventsKept: 10);
        applier.Apply(LogEntry.Create(At(1, 1), default, Time, new EntryDraft(EntryKind.Terms, default, 0, 0, default, Terms.Encode())));
        applier.Events.Add(new GroupEvent(1, "key"u8.ToArray(), "change"u8.ToArray()));
        var writes = applier.TakeFlush();
        applier.Events.SaveTo(writes, Keys.Events, 1);
        store.Write(writes, sync: false);
        return [.. store.Scan(Table.State, [], null).Select(pair => Pair("state with terms", pair))];
    }

    /// <summary>The map of a keyspace, and the commands and the state of a shard.</summary>
    private static IEnumerable<string> Keyspaces()
    {
        var (order, range) = (new PlaceOrder(1, HasHomes: true), new PlaceRange("from"u8.ToArray(), "to"u8.ToArray()));
        var (source, target) = (new Shard([], new GroupId("orders.s1"), [N1]) { Home = "eu", Forgotten = (2, 3) }, new Shard([], new GroupId("orders.s2"), [N1]) { Home = "eu" });
        var move = new RangeMove(7, range, source.Group, target.Group) { State = MoveState.GivenUp, Decision = 8, Revision = 9, CompleteAt = 10 };
        var handover = new Actors.Sharding.Handover(7, range, IsIncoming: true) { Copy = 2, Next = 3, Revision = 4, CompleteAt = 5 };
        var chunk = new ByteWriter();
        new RangeChunk([new StatePiece("key"u8.ToArray(), 2, 9, "piece"u8.ToArray())], ["removed"u8.ToArray()], [new KeptToken("token"u8.ToArray(), "record"u8.ToArray(), 3)]).Write(chunk);
        var put = ShardRequest.In(order.PlaceOf("eu"u8), KeyValueCodec.WriteCommand(new KeyValueCommand { Op = KeyValueOp.Put, Key = "eu/key"u8, Value = "value"u8 }));
        var confirm = new RangeStep(RangeStepKind.Decide) { Number = 1, Range = PlaceRange.All, Revision = 6 };        // the shard was restored at revision 6
        return
        [
            Line("map of a keyspace", new ShardMap(new FoundingShards(order, 1, ["eu"]), [source]) { Version = 8, Forgotten = 4, LossAt = 5, Spares = [target], Moves = [move] }.Encode()),
            Line("sorted place", new PlaceOrder(0, IsSorted: true).PlaceOf("a\0b"u8)),
            Line("command to a shard", put),
            .. Enum.GetValues<RangeStepKind>().Select(kind => Line($"step of a hand-over, {kind}", new RangeStep(kind) { Number = 7, Copy = 2, Chunk = 3, Revision = 4, Range = range, Content = "content"u8.ToArray() }.Encode())),
            Line("chunk of a hand-over", chunk.ToArray()),
            Line("range of a shard in a hand-over", new RangeOwner(6, PlaceRange.All, handover) { LostAt = 1 }.Encode()),
            .. State(
                "shard", new ShardMachine(() => new KeyValueMachine(), PlaceRange.All, order), StateSpace.OwnerSpace,
                confirm.Encode(), put),
        ];
    }

    /// <summary>The entries and rows of a message, a timer, and a refused message of another sender.</summary>
    private static IEnumerable<string> Backlog()
    {
        using var store = new InMemoryStore();
        var applier = new Applier(new BacklogTests.Diary(), new StateSpace(store, Keys.State(0)), eventsKept: 10);
        var steps = new ByteWriter();
        new BacklogStep(StepKind.Deliver, [], new Typed.Messaging.Letter(5, 6, 0, "\"fail now\""u8.ToArray()).Encode()).Write(steps);
        EntryDraft[] drafts =
        [
            new(EntryKind.Terms, default, 0, 0, default, (Terms with { Level = GroupLevel.Backlogs }).Encode()),
            new(EntryKind.Register, default, 0, 0, default, default),
            new(EntryKind.Command, At(1, 2), 1, 1, default, "\u0001\"send bob hi\""u8.ToArray()),
            new(EntryKind.Command, At(1, 2), 2, 1, default, "\u0001\"after 9 hi\""u8.ToArray()),
            new(EntryKind.Operation, At(1, 2), 3, 1, default, Operation.BacklogSteps(steps.Memory).Encode()),
        ];
        var entries = drafts.Select((draft, i) => LogEntry.Create(At(1, i + 1), 0, Time, draft with { WallTime = Time })).ToList();
        Assert.All(entries, entry => Assert.Equal("", applier.Apply(entry).Error));
        store.Write(applier.TakeFlush(), sync: false);
        var trace = new StoredTrace(System.Diagnostics.ActivityContext.Parse($"00-{7:x32}-{8:x16}-01", null), Hops: 2);
        var traced = LogEntry.Create(At(1, 3), 0, Time, drafts[2] with { WallTime = Time, Trace = trace });
        return
        [
            Line("entry with a wall time and a step", entries[^1].Frame.ToArray()),
            .. store.Scan(Table.State, Keys.State(0).Of([StateSpace.BacklogSpace]), null).Select(pair => Pair("backlog", pair)),
            Line("entry with a trace", traced.Frame.ToArray()),
            Line("message with a trace", new Typed.Messaging.WaitingRow(default, 1, "a"u8.ToArray()) { Trace = trace }.Encode()),
            Line("letter with a stamp", new Typed.Messaging.Letter(1, 2, 3, "a"u8.ToArray()) { Stamp = 4, Settled = 5 }.Encode()),
            Line("closing channel", new Typed.Messaging.Channel(1, 2, 3) { ClosesAt = 4, Stamp = 5, Erased = 6 }.Encode()),
            Line("end of a channel", new Typed.Messaging.ChannelEnd(1, 2, 3).Encode()),
            Line("first effect", new Typed.EffectHead(BacklogList.Effects, 1) { Attempts = 2, Claim = 3, Trouble = "a" }.Encode()),
            Line("note of an effect", new Typed.EffectNote(1, "key", trace).Encode()),
            Line("step of a handler", new EffectStep(1, TimeSpan.FromSeconds(2), "a"u8.ToArray()).Encode()),
        ];
    }

    private static IEnumerable<string> Links()
    {
        using var store = new InMemoryStore();
        var outbox = Outbox.Load(store, N1, () => Life);
        outbox.Add(1, ItemFlags.More, "first "u8.ToArray());
        outbox.Add(2, ItemFlags.Continues, "message"u8.ToArray());
        outbox.Write(new WriterTo(store), ActorRefs.Nobody);

        var writes = new WriteSet();
        var stream = new InboundStream(N1, Life, 1, Guarantee.EffectivelyOnce, AckLevel.Processed, 1, 16);
        new Inbox(store, "orders").Add(writes, stream, new Complete(1, 2, "message"u8.ToArray()), ResultKind.Replied, "reply"u8.ToArray());
        writes.Put(Table.State, DeliveryKeys.State("orders", "key"u8), "consumer's own"u8.ToArray());
        store.Write(writes, sync: false);
        return [.. Enum.GetValues<Table>().SelectMany(table => store.Scan(table, [], null).Select(pair => Pair($"link, {table}", pair)))];
    }

    private static IEnumerable<string> Identity() => Lines("identity of a data folder", IdentityFile.Encode(new StoreIdentity("demo", N1), Life, IdentityFile.FirstFormat));

    private static IEnumerable<string> WriteAheadLog()
    {
        var writes = new WriteSet();
        writes.Put(Table.Log, "key"u8.ToArray(), "value"u8.ToArray());
        writes.DeleteRange(Table.State, "from"u8.ToArray(), "to"u8.ToArray());
        var record = new byte[LogRecord.SizeOf(writes)];
        LogRecord.Write(record, new LogPlace(3, 400), previous: 5, writes.Operations);
        return [Line("record of the write-ahead log", record), .. Lines("start of the write-ahead log", LogFiles.Encode(new LogStart(3, new LogPlace(4, 400))))];
    }

    private static IEnumerable<string> Lines(string of, byte[] text) => Encoding.UTF8.GetString(text).TrimEnd().Split('\n').Select(line => $"{of}: {line}");

    private static async Task<IEnumerable<string>> BackupAsync()
    {
        using var store = new InMemoryStore();
        var space = new StateSpace(store, Keys.State(0));
        space.Put("key"u8.ToArray(), "value"u8.ToArray());
        using var state = space.Freeze();
        var file = new MemoryStream();
        var header = new BackupInfo("demo", Entries.Group, "Machine", 17, DateTimeOffset.FromUnixTimeMilliseconds(Time), 0, 0, 0);
        await BackupFile.WriteAsync(header, state, file, default);
        return [Line("backup", file.ToArray())];
    }

    /// <summary>Writes at once what the writer of a node is told to write.</summary>
    private sealed class WriterTo(InMemoryStore store) : MinimalActorRef
    {
        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "writer";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => store.Write(((StoreWrite)message).Writes, sync: false);
    }
}
