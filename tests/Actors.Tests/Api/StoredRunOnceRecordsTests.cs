using System.Buffers;
using System.Diagnostics;
using System.Text;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Storage;
using static Actors.Testing.Entries;
using static Actors.Testing.StoredBytes;

namespace Actors.Tests.Api;

/// <summary>The bytes that a state machine which runs once leaves in the log, in the state, and in the file <c>calls</c>.</summary>
[Trait("Part", "checks")]
public sealed class StoredRunOnceRecordsTests
{
    private const long Time = 1_800_000_000_000;

    private static readonly GroupTerms Terms = new(GroupLevel.RunOnce, Limits, MaxTokenBytes: 1 << 20) { OnceFrom = 1 };

    [Fact]
    public void The_records_of_running_once_are_the_approved_ones() => Require(
        "StoredRunOnceRecords",
        [
            .. Enum.GetValues<RecordItem>().Select(item => $"item of a record: {item} = {item:d}"),
            Line("terms", Terms.Encode()),
            .. Calls(),
            .. Strike(),
            .. Marks(),
        ]);

    private static IEnumerable<string> Calls()
    {
        foreach (var command in (string[])["changes", "refusal", "bug", "not now", "awaits upgrade", "blamed"])
            yield return Line($"record, {command}", RecordOf(command).Span);

        var recorded = Draft("refusal") with { Record = RecordOf("refusal") };
        var trace = new StoredTrace(ActivityContext.Parse($"00-{7:x32}-{8:x16}-01", null), Hops: 2);
        var full = recorded with { Token = "token"u8.ToArray(), Trace = trace, WallTime = Time };
        yield return Line("entry with a record", Entry(3, recorded).Frame.Span);
        yield return Line("entry with a token, a record, a trace and a wall time", Entry(3, full).Frame.Span);
    }

    private static ReadOnlyMemory<byte> RecordOf(string command)
    {
        using var store = new InMemoryStore();
        var applier = new Applier(new EachResult(), new StateSpace(store, Keys.State(0)), eventsKept: 10);
        applier.Apply(Entry(1, new(EntryKind.Terms, default, 0, 0, default, Terms.Encode())));
        applier.Apply(Entry(2, new(EntryKind.Register, default, 0, 0, default, default)));
        var recorder = new CallRecorder(guard: null, new HandClock());
        applier.Apply(Entry(3, Draft(command)), recorder);
        return recorder.Written;
    }

    private static LogEntry Entry(long index, EntryDraft draft) => LogEntry.Create(At(1, index), 0, Time, draft);

    private static IEnumerable<string> Strike()
    {
        yield return Line("report of a strike", Operation.Strike(7, "n1").Encode());
        using var store = new InMemoryStore();
        var space = new StateSpace(store, Keys.State(0));
        new Strikes(space).Add(7, "n1", Time);
        byte[] key = [StateSpace.CoreSpace, 12];
        yield return Pair("state, strikes", new(key, space.GetFull(key) ?? []));
    }

    private static List<string> Marks()
    {
        var file = Path.GetTempFileName();
        try
        {
            List<string> lines = [];
            using (var calls = new RunningCalls(file))
            {
                calls.Enter(new CallMark(CallMark.HashOf(Group), 7), "first");
                calls.FindHang(ticks: 0);
                calls.Enter(new CallMark(CallMark.HashOf(Group), 8), "second");
            }

            lines.Add(Slots("a hung and a running call"));
            new RunningCalls(file).Dispose();
            lines.Add(Slots("after the next start"));
            return lines;
        }
        finally
        {
            File.Delete(file);
        }

        string Slots(string when) => Line($"file {RunningCalls.FileName}, {when}", File.ReadAllBytes(file).AsSpan().TrimEnd((byte)0));
    }

    /// <summary>Makes each kind of change, and ends as its command says.</summary>
    private sealed class EachResult : IStateMachine, IMayRunOnce
    {
        public bool RunsOnce => true;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            var recorder = context.Record!.Recorder!;
            reply.Write(recorder.Run(context, new ApplicationCall(command, input => Run(recorder, Encoding.UTF8.GetString(input)))));
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => throw new NotSupportedException();

        private static byte[] Run(CallRecorder recorder, string command)
        {
            recorder.Put([.. "put"u8], [.. "1"u8]);
            recorder.Add([.. "added"u8], [.. "2"u8]);
            recorder.Delete([.. "deleted"u8]);
            recorder.DeleteRange([.. "from"u8], [.. "to"u8]);
            recorder.Publish([.. "published"u8], [.. "3"u8]);
            return command switch
            {
                "changes" => [.. "reply"u8],
                "refusal" => throw new CommandRejectedException("why"),
                "not now" => throw new NotNowException("why"),
                "awaits upgrade" => throw new NotNowException("why") { AwaitsUpgrade = true },
                "blamed" => throw new BlamedException("why"),
                _ => throw new InvalidOperationException("why"),
            };
        }
    }
}
