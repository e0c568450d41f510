using System.Buffers.Binary;
using System.Collections;
using System.Diagnostics;
using System.Reflection;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.StateTransfer;
using Actors.Wire;
using Akka.Actor;
using CsCheck;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

public sealed class ReplicationCodecTests
{
    private const int BytesOfNoNodes = 4 + 8 + 8 + 1 + 1;
    private const int BytesOfNoLosses = 4;
    private const int BytesOfNoReaders = 4;

    private static readonly Epoch Epoch = new(3);
    private static readonly MemberId Self = Member("n1");
    private static readonly MemberId Other = Member("n2", 9);
    private static readonly Incarnation Folder = new(UInt128.MaxValue - 5);

    private static readonly ActivityContext Context = new(
        ActivityTraceId.CreateFromString("0af7651916cd43dd8448eb211c80319c"), ActivitySpanId.CreateFromString("b7ad6b7169203331"), ActivityTraceFlags.Recorded);

    private static readonly ReplicationMessage[] Messages =
    [
        new Append(Group, Epoch, Self, Other, 8, At(2, 4), 99, 3, TimeSpan.FromMilliseconds(250), Chain(3, (At(2, 4), 99), "a", "", new string('x', 300))),
        new Append(Group, Epoch, Self, Other, 8, At(2, 4), UInt128.MaxValue, 3, TimeSpan.Zero, []),
        new Append(Group, Epoch, Self, Other, 8, At(2, 4), 99, 3, TimeSpan.Zero, []) { IdleRun = 77, Traces = [new Traced(5, Context), new Traced(6, Context)] },
        new Append(Group, Epoch, Self, Other, 8, At(2, 4), 99, 3, TimeSpan.Zero, Chain(4, (At(2, 4), 99), "a", "b", "c", "d"))
        {
            Floor = 4,
            Applied = 9,
            Callers = [new Caller("akka://there/client", 5), default, new Caller("akka://elsewhere/client", 6), new Caller("akka://there/client", 7)],
        },
        new Appended(Group, Epoch, Self, 8, 5) { Commit = 4, LevelKnown = new(2, 1) },
        new PassReads(Group, Epoch, Self, Other, 7, 5, [new CallerRead("akka://there/client", 5, "query"u8.ToArray()), new CallerRead("akka://there/client", 6, default)]),
        new ReadsPassed(Group, Epoch, Self, 7),
        new Append(Group, Epoch, Self, Other, 8, At(2, 4), 99, 3, TimeSpan.Zero, [])
        {
            Part = new EntryPart((8 * EntryPart.MaxBytes) + 3, 8, "end"u8.ToArray()),
            Callers = [new Caller("akka://there/client", 5)],
        },
        new Busy(Group, Epoch, Self),
        new PartsHeld(Group, Epoch, Self, 8, 5, IsWhole: false, new byte[] { 5, 1 }),
        new AskVersion(Group, Epoch, Self, 7),
        new CommittedVersion(Group, Epoch, Self, 7, 9),
        new LendState(Group, Epoch, Self, Other, Member("n3", 4), 70),
        new ViewChanged(Group, Epoch, Self, new GroupRecord(Epoch, new View([Self, Other], [Member("n3", 4)]), [Other], [Self], 2, Chain(1, default, "a")[0].Frame)),
        new Mismatch(Group, Epoch, Self, 8, At(2, 3)),
        new RequestVote(Group, Epoch, Self, true, false, At(2, 3)),
        new RequestVote(Group, Epoch, Self, false, true, At(2, 3)),
        new Vote(Group, Epoch, Self, false, true) { HeardOf = new LogPosition(Epoch, 8) },
        new Stale(Group, Epoch, default),
        new Awake(Group, Epoch, Self),
        new NodeBeat(Group, new NodeId("n1"), 77),
        new NotMember(Group, Epoch, Self, Other, new LogPosition(new Epoch(3), 17)),
        new TakeOver(Group, Epoch, Self, Other),
        new StateOffer(Group, Epoch, Self, Other, At(2, 9), Chain(1, default, "a")[0].Frame),
        new FetchState(Group, Epoch, Self, At(2, 9), new StateCursor("key"u8.ToArray(), 5), null),
        new FetchState(Group, Epoch, Self, At(2, 9), StateCursor.Start, new HeldRange("to"u8.ToArray(), 99)),
        new StateChunk(Group, Epoch, Self, Other, At(2, 9), 3, StateCursor.Start, new StateCursor("key"u8.ToArray(), 5), null,
            [new StatePiece("a"u8.ToArray(), 0, 3, "all"u8.ToArray()), new StatePiece("key"u8.ToArray(), 0, 9, "begin"u8.ToArray())], 77),
        new StateChunk(Group, Epoch, Self, Other, At(2, 9), 0, new StateCursor("key"u8.ToArray(), 5), null, 98, [], 0),
        new Probe(Group, "cluster", new NodeId("n1"), Folder, 12),
        new Probed(Group, "cluster", new NodeId("n1"), Folder, 12, Chain(1, default, "a")[0].Frame),
        new Probed(Group, "", new NodeId("n1"), Folder, -1, default) { Past = new LogPosition(Epoch, 8) },
        new Join(Group, "cluster", new NodeId("n1"), Folder),
        new Requests(Group, "akka://there/client", 5, At(3, 7), 2,
        [
            new Request(RequestKind.Command, 2, "token"u8.ToArray(), "command"u8.ToArray()),
            new Request(RequestKind.Register, 3, default, default),
            new Request(RequestKind.BarrierRead, 4, default, "query"u8.ToArray()),
            new Request(RequestKind.StaleRead, 5, default, "query"u8.ToArray()),
            new Request(RequestKind.Read, 6, default, "query"u8.ToArray()),
        ])
        {
            Run = 1_577_836_800_000,
        },
        new Replies(Group, new NodeId("n1"), 7,
        [
            new Reply(RequestKind.Command, 2, At(3, 7), 0, new Applied(Outcome.Ok, "reply"u8.ToArray(), 11, "")),
            new Reply(RequestKind.StaleRead, 5, default, 250, new Applied(Outcome.Failed, default, 11, "größer")),
        ])
        {
            ReadsHere = true,
            Run = 1_577_836_800_000,
        },
        new Redirect(Group, new NodeId("n1"), default, 5, true),
        new Redirect(Group, new NodeId("n1"), new NodeId("n2"), 0, false),
        new Redirect(Group, new NodeId("n1"), new NodeId("n1"), 5, false) { Run = 1_577_836_800_000 },
        new FetchAnswer(Group, "akka://there/client", new NodeId("n2"), 99, 49_152),
        new AnswerPart(Group, 99, 49_152, "part"u8.ToArray()),
        new StatusRequest(Group, "akka://there/client", 5),
        new StatusReply(Group, 5, new ReplicaStatus(
            Group, new NodeId("n1"), ReplicaRole.Backup, Epoch, 5, 4, 6, new NodeId("n2"), [new("n1"), new("n2")], [new("n3")], "a fault",
            new Dictionary<string, string> { ["pid"] = "17", ["http"] = "http://127.0.0.1:8081" })),
        new HandOverRequest(Group, "akka://there/client", 5, new NodeId("n2")),
        new OperatorReply(Group, 5, "no"),
        new AskClock(Group, new NodeId("n1"), 5, new(TimeSpan.FromSeconds(6), 7)),
        new ClockReport(Group, new NodeId("n2"), 5, new(TimeSpan.FromSeconds(6), 7), 8),
        new LossRequest(Group, "akka://there/client", 5, new LogPosition(new Epoch(3), 17)),
        new ModeRequest(Group, "akka://there/client", 5, new ModeChange(Protocol.Chain, Reads: ReadGuard.Any)),
        new ModeChanged(Group, new ModeRecord(Swarms.ChangeSwarm.Modes[^1], At(2, 9), new GroupRecord(Epoch, new View([Self], []), [Self], [Self], 1, Chain(1, default, "a")[0].Frame))),
        new MembersRequest(Group, "akka://there/client", 5, new NodeId("n2"), true),
        new AskChanges(Group, "akka://there/client", 5, "orders/"u8.ToArray(), new EventCursor(41, 2)),
        new AskChanges(Group, "akka://there/client", 5, default, EventCursor.Present),
        new Changes(Group, 5, 7, new EventCursor(43, 0), [new GroupEvent(42, "orders/1"u8.ToArray(), "paid"u8.ToArray()), new GroupEvent(43, "orders/2"u8.ToArray(), default)]) { From = new EventCursor(41, 2), IsLast = true },
        new Changes(Group, 5, 0, new EventCursor(41, 2), []) { IsElsewhere = true },
    ];

    [Fact]
    public void Every_message_is_read_back_with_all_its_fields()
    {
        foreach (var message in Messages)
            Assert.Equal(Text(message), Text(ReplicationCodec.Decode(ReplicationCodec.Manifest(message), ReplicationCodec.Encode(message))));
    }

    [Fact]
    public void Every_kind_of_message_is_in_these_tests_and_has_its_own_letter()
    {
        var kinds = typeof(ReplicationMessage).Assembly.GetTypes().Where(t => t.IsSubclassOf(typeof(ReplicationMessage)) && !t.IsAbstract).ToHashSet();
        Assert.Equal(kinds.OrderBy(t => t.Name), Messages.Select(m => m.GetType()).Distinct().OrderBy(t => t.Name));
        Assert.Equal(kinds.Count + 1, Messages.Select(ReplicationCodec.Manifest).Distinct().Count());      // a part has its own letter
    }

    [Fact]
    public void A_message_that_is_cut_anywhere_is_malformed()
    {
        foreach (var message in Messages)
        {
            var bytes = ReplicationCodec.Encode(message);
            var first = bytes.Length - (message is ReplicaMessage ? BytesOfNoLosses : message is StatusReply ? BytesOfNoNodes : message is Replies ? BytesOfNoReaders : 0);       // the first release had none of them
            for (var length = 0; length < bytes.Length; length++)
            {
                if (length == first || (message is Appended && length == first - 1))      // the first release had no level either
                    continue;
                if (message is StatusReply && length == bytes.Length - 1)       // the second release said nothing about purges
                    continue;
                Assert.Throws<MalformedException>(() => ReplicationCodec.Decode(ReplicationCodec.Manifest(message), bytes.AsMemory(0, length)));
            }
        }
    }

    [Fact]
    public void A_message_between_replicas_carries_the_accepted_losses_of_its_sender_except_one_of_the_first_release()
    {
        foreach (var message in Messages.OfType<ReplicaMessage>())
        {
            var bytes = ReplicationCodec.Encode(message);
            Assert.Equal([], Decoded(message, bytes).Losses!);
            Assert.Null(Decoded(message, bytes.AsMemory(0, bytes.Length - BytesOfNoLosses)).Losses);
            var loss = new Loss(At(1_007, 5), 0);
            Assert.Equal([loss], Decoded(message, ReplicationCodec.Encode(message with { Losses = [loss] })).Losses!);
        }

        static ReplicaMessage Decoded(ReplicaMessage message, ReadOnlyMemory<byte> bytes) => (ReplicaMessage)ReplicationCodec.Decode(ReplicationCodec.Manifest(message), bytes);
    }

    [Fact]
    public void After_a_change_of_mode_a_message_between_replicas_names_the_mode_of_its_sender() => Assert.All(
        Messages.Where(message => message.NamesItsMode),
        message => Assert.Equal(Epoch, ReplicationCodec.Decode(ReplicationCodec.Manifest(message), ReplicationCodec.Encode(message with { ModeSince = Epoch })).ModeSince));

    [Fact]
    public void The_promise_of_a_link_comes_after_all_that_older_programs_read() =>
        Gen.Select(Gen.UInt[1, 3_600_000_000], Gen.Int[0, 3], Gen.Int[1, 3]).Sample((microseconds, mode, level) =>
        {
            var old = new Appended(Group, Epoch, Self, 8, 5) { ModeSince = new Epoch(mode), LevelKnown = new(2, level) };
            var promise = TimeSpan.FromMicroseconds(microseconds);
            var bytes = ReplicationCodec.Encode(old with { Promise = promise });

            Assert.Equal(old with { Promise = promise }, ReplicationCodec.Decode("a", bytes));
            Assert.Equal(old, ReplicationCodec.Decode("a", bytes.AsMemory(0, bytes.Length - sizeof(int))));
        });

    [Fact]
    public void The_report_of_a_disk_comes_after_all_that_older_programs_read() =>
        Gen.Select(Gen.Int.Positive, Gen.Bool, Gen.Bool).Sample((microseconds, isSlow, runsOnce) =>
        {
            var old = new Appended(Group, Epoch, Self, 8, 5) { LevelKnown = new(5, 1, runsOnce) };
            var sent = old with { Disk = new Storage.DiskReport(TimeSpan.FromMicroseconds(microseconds), isSlow) };
            var bytes = ReplicationCodec.Encode(sent);

            Assert.Equal(sent, ReplicationCodec.Decode("a", bytes));
            Assert.Equal(old, ReplicationCodec.Decode("a", bytes.AsMemory(0, bytes.Length - Storage.DiskReport.Bytes)));
        });

    [Fact]
    public void The_running_hash_comes_after_all_that_older_programs_read() =>
        Gen.Select(Gen.Long, Gen.Int[0, 2], Gen.Int[0, 2], Gen.Int[1, 3]).Sample((hash, seconds, mode, level) =>
        {
            var old = new Appended(Group, Epoch, Self, 8, 5)
            {
                ModeSince = new Epoch(mode),
                LevelKnown = new(5, level),
                Promise = TimeSpan.FromSeconds(seconds),
            };
            var sent = old with { Applied = new AppliedHash(4, ~hash, hash) };
            var bytes = ReplicationCodec.Encode(sent);

            Assert.Equal(sent, ReplicationCodec.Decode("a", bytes));
            Assert.Equal(old, ReplicationCodec.Decode("a", bytes.AsMemory(0, bytes.Length - (3 * sizeof(long)))));
        });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void The_index_that_all_nodes_hold_comes_after_all_that_older_programs_read(long mode)
    {
        var old = (Append)Messages[0] with { ModeSince = new Epoch(mode) };
        var (before, bytes) = (ReplicationCodec.Encode(old), ReplicationCodec.Encode(old with { HeldByAll = 3 }));
        var read = (Append)ReplicationCodec.Decode("A", bytes);

        Assert.Equal((3, mode), (read.HeldByAll, read.ModeSince.Value));
        Assert.Equal(before, bytes[..before.Length]);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(7, 3)]
    public void The_stamps_for_ages_come_after_all_that_older_programs_read(long mode, uint other)
    {
        var stamps = new FreshnessStamps(new ClockStamp(11, TimeSpan.FromDays(9)), new ClockStamp(12, TimeSpan.FromSeconds(-1)));
        var append = (Append)Messages[0] with { ModeSince = new Epoch(mode), HeldByAll = other };
        var appended = new Appended(Group, Epoch, Self, 8, 5)
        {
            ModeSince = new Epoch(mode),
            Disk = default(Storage.DiskReport),
            Space = new SpaceReport(other, 0),
        };

        var (readAppend, readAppended) = (Read(append, append with { Stamps = stamps }), Read(appended, appended with { Stamps = stamps }));

        Assert.Equal((stamps, mode, other), (readAppend.Stamps, readAppend.ModeSince.Value, readAppend.HeldByAll));
        Assert.Equal((stamps, mode, other), (readAppended.Stamps, readAppended.ModeSince.Value, readAppended.Space.Full));
        Assert.Equal((default, default), (Read(append, append).Stamps, Read(appended, appended).Stamps));

        static T Read<T>(T old, T stamped) where T : ReplicationMessage
        {
            var (before, bytes) = (ReplicationCodec.Encode(old), ReplicationCodec.Encode(stamped));
            Assert.Equal(before, bytes[..before.Length]);
            return (T)ReplicationCodec.Decode(ReplicationCodec.Manifest(stamped), bytes);
        }
    }

    [Fact]
    public void A_message_of_version_0_1_0_lacks_later_fields()
    {
        var bytes = ReplicationCodec.Encode(new Appended(Group, Epoch, Self, 8, 5) { Commit = 4, LevelKnown = new(2, 1) });
        var old = (Appended)ReplicationCodec.Decode("a", bytes.AsMemory(0, bytes.Length - BytesOfNoLosses - 1));
        Assert.Equal((8, 5, 4, KnownLevels.First), (old.Number, old.Durable, old.Commit, old.LevelKnown));
    }

    [Fact]
    public void The_offer_of_a_state_above_the_first_level_has_a_letter_that_version_0_1_0_refuses()
    {
        var offer = new StateOffer(Group, Epoch, Self, Other, At(2, 9), Chain(1, default, "a")[0].Frame) { Level = 2 };
        Assert.Equal("O", ReplicationCodec.Manifest(offer));
        Assert.Equal(Text(offer), Text(ReplicationCodec.Decode("O", ReplicationCodec.Encode(offer))));
    }

    [Fact]
    public void A_trace_is_read_back_and_a_message_carries_only_the_allowed_number_of_them()
    {
        var traced = new Requests(Group, "akka://there/client", 5, At(3, 7), 2, []) { Traces = [new Traced(3, Context)] };
        var back = Assert.Single(((Requests)ReplicationCodec.Decode("R", ReplicationCodec.Encode(traced))).Traces);
        Assert.Equal((3, Context.TraceId, Context.SpanId, ActivityTraceFlags.Recorded), (back.At, back.Context.TraceId, back.Context.SpanId, back.Context.TraceFlags));
        Assert.True(back.Context.IsRemote);
        Assert.Contains("traces", Malformed("R", traced with { Traces = [.. Enumerable.Repeat(new Traced(0, Context), Tracing.MaxPerMessage + 1)] }), StringComparison.Ordinal);
    }

    [Fact]
    public void The_timeouts_of_reads_travel_down_a_chain()
    {
        var slow = new CallerRead("b", 6, default) { Timeout = TimeSpan.FromMinutes(1) };
        var message = new PassReads(Group, Epoch, Self, Other, 7, 5, [new CallerRead("a", 5, default), slow]);

        var copy = (PassReads)ReplicationCodec.Decode("k", ReplicationCodec.Encode(message));

        Assert.Equal([10, 60], copy.Items.Select(read => read.ToRequest().ReadTimeout.TotalSeconds));
    }

    [Fact]
    public void Fields_of_a_later_version_are_ignored()
    {
        foreach (var message in Messages)
        {
            byte[] bytes = [.. ReplicationCodec.Encode(message), 1, 2, 3];
            Assert.Equal(Text(message), Text(ReplicationCodec.Decode(ReplicationCodec.Manifest(message), bytes)));
        }
    }

    [Fact]
    public void Any_bytes_give_a_message_or_are_malformed_and_take_memory_in_proportion_to_their_length() =>
        Gen.Select(Gen.Int[0, Messages.Length - 1], Gen.Byte.Array[0, 300]).Sample((which, garbage) => Survives(ReplicationCodec.Manifest(Messages[which]), garbage), iter: 2_000);

    [Fact]
    public void Bytes_flipped_in_a_valid_message_give_a_message_or_malformed() =>
        Gen.Select(Gen.Int[0, Messages.Length - 1], Gen.Select(Gen.Int[0, int.MaxValue], Gen.Byte).Array[1, 6]).Sample(
            (which, flips) =>
            {
                var bytes = ReplicationCodec.Encode(Messages[which]);
                foreach (var (at, to) in flips)
                    bytes[at % bytes.Length] = to;
                Survives(ReplicationCodec.Manifest(Messages[which]), bytes);
            },
            iter: 5_000);

    [Theory, Gate]
    [InlineData(int.MaxValue)]
    [InlineData(100_000_000)]
    [InlineData(1_000)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    public void A_count_that_does_not_fit_the_bytes_is_refused_before_memory_is_allocated_for_it(int count)
    {
        // This tries every place in every message where a length or a count may be.
        foreach (var message in Messages)
        {
            var valid = ReplicationCodec.Encode(message);
            for (var at = 0; at + 4 <= valid.Length; at++)
            {
                var bytes = (byte[])valid.Clone();
                BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), count);
                Survives(ReplicationCodec.Manifest(message), bytes);
            }
        }
    }

    [Fact]
    public void Names_and_kinds_that_no_version_writes_are_malformed()
    {
        Assert.Contains("letter 'X' is unknown", Malformed("X", new Stale(Group, Epoch, Self)), StringComparison.Ordinal);
        Assert.Contains("group name", Malformed("s", new Stale(default, Epoch, Self)), StringComparison.Ordinal);
        Assert.Contains("request kind 9", Malformed("R", new Requests(Group, "", 1, default, 1, [new Request((RequestKind)9, 1, default, default)])), StringComparison.Ordinal);
        Assert.Contains("run -1", Malformed("R", new Requests(Group, "", 1, default, 1, []) { Run = -1 }), StringComparison.Ordinal);
        Assert.Contains("token of 129", Malformed("R", new Requests(Group, "", 1, default, 1, [new Request(RequestKind.Command, 1, new byte[129], default)])), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-1, 4)]
    [InlineData(2, -1)]
    public void A_position_before_the_first_is_malformed(long epoch, long index)
    {
        var position = new LogPosition(new Epoch(epoch), index);
        Assert.Contains("position", Malformed("A", new Append(Group, Epoch, Self, Other, 8, position, 0, 3, TimeSpan.Zero, [])), StringComparison.Ordinal);
        Assert.Contains("position", Malformed("m", new Mismatch(Group, Epoch, Self, 8, position)), StringComparison.Ordinal);
        Assert.Contains("position", Malformed("V", new RequestVote(Group, Epoch, Self, false, false, position)), StringComparison.Ordinal);
    }

    [Fact]
    public void Akka_finds_the_serializer_and_the_letter_of_every_message()
    {
        using var system = ActorSystem.Create("codec", ActorsConfig.Default);
        foreach (var message in Messages)
        {
            var serializer = Assert.IsType<ReplicationSerializer>(system.Serialization.FindSerializerFor(message));
            Assert.Equal(1640, serializer.Identifier);
            var manifest = serializer.Manifest(message);
            Assert.Equal(ReplicationCodec.Manifest(message), manifest);
            Assert.Equal(Text(message), Text(system.Serialization.Deserialize(serializer.ToBinary(message), 1640, manifest)));
        }
    }

    private static void Survives(string manifest, byte[] bytes)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            ReplicationCodec.Decode(manifest, bytes);
        }
        catch (MalformedException)
        {
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.True(allocated <= 20_000 + 20 * bytes.Length, $"{allocated} bytes were allocated for {bytes.Length} of '{manifest}'");
    }

    private static string Malformed(string manifest, ReplicationMessage message) =>
        Assert.Throws<MalformedException>(() => ReplicationCodec.Decode(manifest, ReplicationCodec.Encode(message))).Message;

    /// <summary>A whole message as text, because records compare lists and memory by reference.</summary>
    private static string Text(object? value) => value switch
    {
        null => "null",
        string text => $"\"{text}\"",
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        LogEntry entry => Convert.ToHexString(entry.Frame.Span),
        IDictionary pairs => string.Join(',', pairs.Keys.Cast<object>().Select(k => $"{k}={pairs[k]}").Order()),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object?>().Select(Text))}]",
        ReplicationMessage or ReplicaStatus or Request or Reply or Applied or ModeRecord or GroupRecord or Actors.Membership.View or CallerRead => $"{value.GetType().Name} {{ {string.Join(", ", Fields(value))} }}",
        _ => value.ToString()!,
    };

    private static IEnumerable<string> Fields(object value) =>
        value.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance).OrderBy(p => p.Name).Select(p => $"{p.Name} = {Text(p.GetValue(value))}");
}
