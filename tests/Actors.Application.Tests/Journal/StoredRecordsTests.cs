using Actors.Application.Tests.Durable;
using Actors.Hosting;
using Actors.Hosting.Projections;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Failover;
using Actors.Persistence.Import;
using Actors.Persistence.IndexStore;
using Actors.Persistence.Moves;
using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Actor;
using Akka.Persistence;
using static Actors.Testing.StoredBytes;

namespace Actors.Application.Tests;

/// <summary>The bytes that the journal and the leases write into the log and the state of their groups.</summary>
[Trait("Part", "checks")]
public sealed class StoredRecordsTests
{
    /// <summary>The rest of a longer record is the content of a user.</summary>
    private const int ShownBytes = 100;

    private static readonly DateTime Time = new(2027, 1, 2, 0, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task The_bytes_of_every_stored_record_are_the_approved_ones() =>
        Require(
            "StoredPersistenceRecords",
            [
                .. await JournalAsync(), .. await LeasesAsync(), .. await PayloadsAsync(),
                .. await SecondLevelAsync(), .. await MarksAsync(), .. await ThirdLevelAsync(), .. await ProjectionsAsync(),
                .. await RosterAsync(), .. await FifthLevelAsync(), .. await SubscriptionsAsync(), .. await RecoveriesAsync(),
                .. await KeptRangeAsync(), .. await BatchPartsAsync(), .. await RestAsync(), .. await ImportAsync(),
                .. await SecondImportAsync(), .. await EntitiesAsync(), .. await ParcelMarksAsync(), .. await AliasesAsync(),
                .. await IndexesAsync(usesClaims: false), .. await IndexesAsync(usesClaims: true), .. MoveRecords(),
            ]);

    private static IEnumerable<string> MoveRecords()
    {
        var origin = new MoveOrigin("plugin", [new FormerGroup("old-2", Index: 1, Count: 2, Revision: 9)], CopiedUpTo: 7);
        var state = new MoveState(MovePhase.Moved, Run: 4, Partner: "new") { Origin = origin };
        Assert.Equivalent(state, MoveState.Decode(state.Encode()), strict: true);
        return [Line("move, state", state.Encode())];
    }

    private static async Task<IEnumerable<string>> JournalAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        await journal.FoundAsync(groups: 2);
        await journal.WriteAsync("cart", 1, [(Bytes(3), []), (Bytes(4), ["tag"]), (Bytes(Content.MaxInline + 1), [])]);
        await journal.DeleteAsync("cart", 1);
        await journal.SaveSnapshotAsync("cart", 2, Time, Bytes(5));
        await journal.DeleteSnapshotsAsync("cart", new SnapshotRange(0, 1, Time, Time.AddDays(1)));
        await journal.SkipAsync("order", 7);
        await journal.WriteAsync("order", 8, [(Bytes(Content.MaxInline), []), (Bytes(Content.MaxInline), [])]);      // too large for one command

        return Records("journal", group);
    }

    private static async Task<IEnumerable<string>> SecondLevelAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.SecondLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        await journal.FoundAsync(groups: 1, isSeparate: true);
        await journal.WriteAsync("cart", 1, [(Bytes(3), ["tag"])]);
        await journal.DeleteAsync("cart", 1);

        return [.. Records("journal at level 2", group), .. group.Changes.Select(change => Line("journal, change", change.Payload.Span))];
    }

    private static async Task<IEnumerable<string>> ThirdLevelAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.ThirdLevel);
        await HeldGroup.TogetherAsync(
            group, "abcd", (journal, id) => journal.WriteAsync($"{id}", 1, [(Bytes(3), ["tag"]), (Bytes(4), [])]));
        return Records("journal at level 3", group);
    }

    private static async Task<IEnumerable<string>> FifthLevelAsync()
    {
        var group = new AppliedGroup(new JournalMachine()) { Step = TimeSpan.FromSeconds(5) };
        group.RaiseLevel(JournalMachine.FifthLevel);
        await new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1)).WriteAsync("cart", 1, [(Bytes(3), [])]);
        return Records("journal at level 5", group);
    }

    private static async Task<IEnumerable<string>> SubscriptionsAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.FifthLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        await journal.SubscribeAsync(new Subscriber("totals", 7, new IdSlice(0, 1)), "tag", TimeSpan.FromHours(1), 0);
        await journal.WriteAsync("cart", 1, [(Bytes(Content.MaxInline + 1), ["tag"])]);
        await journal.DeleteAsync("cart", 1);
        await journal.ExpireKeptEventsAsync(TimeSpan.Zero);
        return Records("journal with a kept event", group);
    }

    private static async Task<IEnumerable<string>> KeptRangeAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.SixthLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        await journal.SubscribeAsync(new Subscriber("t", 7, new IdSlice(0, 1)), "", TimeSpan.FromHours(1), 0);
        await journal.WriteAsync("cart", 1, [(Bytes(3), []), (Bytes(4), [])]);
        await journal.DeleteAsync("cart", 2);
        await journal.DropKeptEventsAsync("other");
        var subscriptions = group.State.First().Value;
        return [.. Records("journal with a kept range", group), Line("journal with a kept range, subscriptions", subscriptions)];
    }

    private static async Task<IEnumerable<string>> RestAsync()
    {
        var (journal, control) = (new AppliedGroup(new JournalMachine()), new AppliedGroup(new ProjectionControl()));
        journal.RaiseLevel(JournalMachine.SixthLevel);
        control.RaiseLevel(1, Actors.Replication.GroupLevel.ProjectionPolls);
        await new JournalClient(journal, TimeProvider.System, TimeSpan.FromSeconds(1))
            .SubscribeAsync(new Subscriber("t", 7, new IdSlice(0, 1)), "", TimeSpan.FromHours(1), 0, mayRest: true);
        var beat = new ControlRequest.Beat("t", "n1", new("all", 1), []) { Polls = true };
        await new TypedGroup<ControlRequest, ControlReply>(control).SubmitAsync(beat);
        return
        [
            .. Records("journal at rest", journal),
            Line("projections at rest, command", control.Commands[0]),
            .. control.State.Select(pair => Pair("projections at rest, state", pair)),
        ];
    }

    private static async Task<IEnumerable<string>> ImportAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.SixthLevel);
        var writer = new ImportWriter(new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1)), token: 7);
        var (stored, snapshot) = (new Row("a", 2, Bytes(1)) { Place = 70, Tags = ["t"] }, new Row("a", 2, Bytes(1)) { Time = Time.Ticks });
        await writer.ClaimAsync(switches: true);
        foreach (var row in new[] { stored, snapshot, stored with { Number = 3, IsDeleted = true } })
        {
            await writer.RemoveAsync(row);
            await writer.PutAsync(row);
            await writer.FlushAsync();
        }

        await writer.SetNumbersAsync("a", new IdSummary(4, 1, 1));
        await writer.SubmitAsync(ImportStep.Copied, 71);
        await writer.SubmitAsync(ImportStep.Compared, 70);
        await writer.SubmitAsync(ImportStep.ComparedSnapshots);
        await writer.SubmitAsync(ImportStep.Beat);
        await writer.SwitchAsync(new SqlTotals(1, 2, 3));
        await writer.SubmitAsync(ImportStep.Doubt, 5);
        await writer.SubmitAsync(ImportStep.Diverge);
        var byType = new Wire.ByteWriter();
        PayloadCodec.WritePayloadHeader(byType, id: null, "Type", "json");
        return [.. Records("journal with an import", group), Line("header of a payload without a serializer's id", byType.Written)];
    }

    private static async Task<IEnumerable<string>> SecondImportAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.SeventhLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        var writer = new ImportWriter(journal, token: 7);
        await writer.ClaimAsync(switches: false);
        await writer.SubmitAsync(ImportStep.Copied, 71);
        await journal.SubmitAsync(DiscardCommand.Of(ImportPhase.Importing, lastPlace: 71));
        await writer.ClaimAsync(switches: false);
        await writer.PutAsync(new Row("a", 1, Bytes(8)) { Place = 70 });
        await writer.SetEventSumAsync("b", 5);
        return Records("journal with a second import", group);
    }

    private static async Task<IEnumerable<string>> EntitiesAsync()
    {
        var group = new AppliedGroup(new JournalMachine()) { HasWallTime = true };
        group.RaiseLevel(JournalMachine.EighthLevel, Replication.GroupLevel.IsolatedFields);     // the rows' ids depend on all entries
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        foreach (var request in (RequestId[])[new(Time: 1, 2), RequestId.OfToken("one"u8)])
            await journal.Entities.CommitAsync("a", await EntityRowTests.FullCommitAsync(journal, request));
        return [.. Records("journal with an entity", group), Line("whole commit of an entity", group.Commands[0])];
    }

    private static async Task<IEnumerable<string>> ParcelMarksAsync()
    {
        var group = new AppliedGroup(new JournalMachine()) { HasWallTime = true };
        group.RaiseLevel(JournalMachine.NinthLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1)).Entities;
        await ParcelMarkTests.SendAsync(journal, messages: 2);
        for (var process = 1; process <= ParcelMarks.Limit + 1; process++)
            await journal.MarkAsync(new ParcelMark("a", Number: 1, process));
        var mark = new ParcelMark("a", Number: 2, Process: 5);
        await journal.MarkAsync(mark with { HasSurvived = true });
        await journal.MarkAsync(mark);
        await journal.MarkAsync(mark with { Process = 6 });
        return Records("journal with marked parcels", group);
    }

    private static async Task<IEnumerable<string>> AliasesAsync()
    {
        var group = new AppliedGroup(new JournalMachine()) { HasWallTime = true };
        group.RaiseLevel(JournalMachine.NinthLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        var commit = await EntityRowTests.FullCommitAsync(journal, RequestId.OfToken("one"u8));
        commit.Alias = RequestId.OfToken("two"u8);
        await journal.Entities.CommitAsync("a", commit);
        var parked = new Parcel(ParcelKind.Timer, Bytes(2)) { Text = "fee", FirstId = new RequestId(Time: 1, 2) };
        return [Line("commit of an entity with an alias", group.Commands[0]), Line("parcel that was parked", parked.Encode())];
    }

    private static async Task<IEnumerable<string>> IndexesAsync(bool usesClaims)
    {
        var group = new AppliedGroup(new JournalMachine()) { HasWallTime = true };
        group.RaiseLevel(JournalMachine.TenthLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        var index = new IndexDefinition("by-mail", layout: 7, new IdFormat("users", Prefix: "u-", Suffix: ""), usesClaims);
        await journal.WriteAsync("u-a", 1, [(Bytes(3), [])]);
        await journal.Indexes.DeclareAsync(index, code: 5, epoch: 1);
        var state = (await journal.Indexes.StatusAsync(index)).Index!;
        var row = new EncodedRow { Key = [2, 9, 0], Value = Bytes(2), Amount = 4, FirstPart = 3, Counted = [3], IsUnique = true };
        row.IsClaimed = usesClaims;
        var rows = new RowSet { Index = index.Id, Code = 5, Rows = [row], Epoch = 1 };
        if (usesClaims)
            await journal.Indexes.TakeStepAsync(ClaimStep.Add, Claim.Of(index, row.Key, "u-a"u8.ToArray()));
        await journal.Indexes.BuildAsync(
            state, [new BuiltRows("u-a"u8.ToArray(), Version: 0, rows)], new WalkStep(From: [], To: null, Ids: 1));
        await journal.WriteAsync("u-a", 2, [(Bytes(3), [])]);
        return Records(usesClaims ? "journal with claims" : "journal with an index", group);
    }

    private static async Task<IEnumerable<string>> BatchPartsAsync()
    {
        var group = new AppliedGroup(new EventCounter());
        group.RaiseLevel(1);
        var offsets = new OffsetsInGroup(group);
        var fence = new SliceFence("totals", 0, 7);
        var commands = new Wire.ByteWriter();
        commands.Text("\"count\"");
        await offsets.OpenAsync(fence);
        await offsets.CommitAsync(fence, [new(1, "4", commands.Memory), new(1, "5", default)], isReplay: true);
        return Records("projection in parts", group);
    }

    private static async Task<IEnumerable<string>> RecoveriesAsync()
    {
        var group = new AppliedGroup(new ProjectionControl());
        group.RaiseLevel(1);
        var (control, offsets) = (new TypedGroup<ControlRequest, ControlReply>(group), new OffsetsInGroup(group));
        var beat = new ControlRequest.Beat("totals", "n1", new("all events", 1), []) { Start = "2", IsStateMachine = true };
        await control.SubmitAsync(beat);
        await control.SubmitAsync(new ControlRequest.RebuildWithoutMessages("totals"));
        await control.SubmitAsync(new ControlRequest.Skip("totals", new EventId("cart", 3)));
        var note = new ControlRequest.Note("totals", (await control.SubmitAsync(beat)).Turns![0], SliceNews.Missed);
        await control.SubmitAsync(note);
        await control.SubmitAsync(note with { News = SliceNews.Projected, Projected = [new(beat.Shape, 0, [5])] });
        await control.SubmitAsync(note with { News = SliceNews.Stopped, Retry = new(new("cart", 4), TimeSpan.FromSeconds(1)) });
        await offsets.OpenAsync(new SliceFence("totals", 0, 7));
        await offsets.CommitAsync(new SliceFence("totals", 0, 7), "5", [], ProjectStep.Replay);

        return
        [
            .. group.Commands.Select(command => Line("projections that recover, command", command)),
            .. group.State.Select(pair => Pair("projections that recover, state", pair)),
        ];
    }

    private static async Task<IEnumerable<string>> RosterAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.FourthLevel);
        var terms = new Terms(1, new TimeSpan(2), new TimeSpan(3), ["b"]);
        await group.TrySubmitAsync(new RosterCommand(RosterAction.Announce, "a", "a") { Terms = terms, Members = ["a"] }.ToCommand());
        await group.TrySubmitAsync(new RosterCommand(RosterAction.Resign, "b", "b").ToCommand());
        var query = new RosterQuery(Key: 1, Answers: 2, Version: 0, new HeartbeatMark(3, 0)).ToArray();
        var answer = await group.TryQueryAsync(query);

        return [.. Records("roster", group), Line("roster, query", query), Line("roster, answer", answer.Payload.Span)];
    }

    private static async Task<IEnumerable<string>> MarksAsync()
    {
        var group = new AppliedGroup(new JournalMachine());
        group.RaiseLevel(JournalMachine.SecondLevel);
        var journal = new JournalClient(group, TimeProvider.System, TimeSpan.FromSeconds(1));
        await journal.WriteAsync("cart", 1, [(Bytes(3), ["tag"])]);
        await journal.MarkAsync("cart", 1, isSkipped: true, "by", "reason");

        return Records("journal with a mark", group);
    }

    private static async Task<IEnumerable<string>> LeasesAsync()
    {
        var group = new AppliedGroup(new LeaseMachine());
        foreach (var command in Enum.GetValues<LeaseCommand>())
            await group.TrySubmitAsync(LeaseMachine.Command(command, "lease", new LeaseRecord("owner", 7, 8, 9)));
        var timed = new AppliedGroup(new LeaseMachine());
        timed.RaiseLevel(2);
        await timed.TrySubmitAsync(LeaseMachine.Command(LeaseCommand.Take, "lease", new LeaseRecord("owner", 7, 8, 9, new TimeSpan(10))));
        return [.. Records("leases", group), .. Records("leases at level 2", timed)];
    }

    private static async Task<IEnumerable<string>> PayloadsAsync()
    {
        var system = ActorSystem.Create("records");
        var codec = HostParts.Of(system).Codecs.Default;
        string[] lines =
        [
            Line("content of an event", codec.Encode(new Persistent(Bytes(3), 1, "cart", "manifest", writerGuid: "writer", timestamp: Time.Ticks)).Content.Span),
            Line("content of a snapshot", codec.Encode(Bytes(3)).Span),
        ];
        await system.Terminate();
        return lines;
    }

    private static async Task<IEnumerable<string>> ProjectionsAsync()
    {
        var group = new AppliedGroup(new ProjectionControl());
        group.RaiseLevel(1, Actors.Replication.GroupLevel.Projections);
        var (control, offsets) = (new TypedGroup<ControlRequest, ControlReply>(group), new OffsetsInGroup(group));
        var beat = new ControlRequest.Beat("totals", "n1", new($"{Source.Tag("order").In("other")}", 1), []);
        var (turn, fence) = ((await control.SubmitAsync(beat)).Turns![0], new SliceFence("totals", 0, 7));
        await control.SubmitAsync(beat with { Reports = [new(turn, "3.4", TimeSpan.FromSeconds(1), "")] });
        await control.SubmitAsync(new ControlRequest.Note("totals", turn, SliceNews.Skipped, "why"));
        await control.SubmitAsync(new ControlRequest.Order("totals", ProjectionOrder.Pause));
        await control.SubmitAsync(new ControlRequest.Leave("totals", "n2"));
        await offsets.OpenAsync(fence);
        await offsets.RewindAsync(fence);
        await offsets.CommitAsync(fence, "3.4", []);

        return
        [
            .. group.Commands.Select(command => Line("projections, command", command)),
            .. group.State.Select(pair => Pair("projections, state", pair)),
            $"projections, slice of cart among 16: {Enumerable.Range(0, 16).Single(slice => new IdSlice(slice, 16).Contains("cart"))}",
        ];
    }

    private static IEnumerable<string> Records(string name, AppliedGroup group) =>
    [
        .. group.Commands.Select(command => Line($"{name}, command", Shown(command))),
        .. group.State.Select(pair => Pair($"{name}, state", new(pair.Key, Shown(pair.Value)))),
    ];

    private static byte[] Shown(byte[] record) => [.. record.Take(ShownBytes)];

    private static byte[] Bytes(int count) => [.. Enumerable.Repeat((byte)'x', count)];
}
