using System.Diagnostics;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;
using Actors.Typed;
using Actors.Typed.Messaging;
using CsCheck;

namespace Actors.Tests.BacklogTests;

public sealed class BacklogValueTests
{
    [Fact]
    public void An_entry_keeps_its_wall_time_apart_from_token_and_payload() =>
        Gen.Select(Gen.Long.Select(any => Math.Max(0, any)), Gen.Byte.Array[0, 128], Gen.Byte.Array).Sample((time, token, data) =>
        {
            var draft = new EntryDraft(EntryKind.Command, default, 1, 1, token, data) { WallTime = time };
            var entry = LogEntry.FromFrame(LogEntry.Create(new LogPosition(new Epoch(1), 1), 0, 0, draft).Frame);
            return entry.Kind is EntryKind.Command && entry.WallTime == time && entry.Follows(0)
                && entry.Token.Span.SequenceEqual(token) && entry.Payload.Span.SequenceEqual(data);
        });

    [Fact]
    public void An_entry_and_a_letter_keep_their_trace_apart_from_their_other_fields() =>
        Gen.Select(Gen.Long[1, long.MaxValue], Gen.Bool, Gen.Byte.Array, Gen.Byte.Array).Sample((number, hasTime, data, record) =>
        {
            var trace = new StoredTrace(ActivityContext.Parse($"00-{number:x32}-{number:x16}-01", null), (byte)number);
            var draft = new EntryDraft(EntryKind.Command, default, 1, 1, default, data) { Record = record, Trace = trace };
            draft = draft with { WallTime = hasTime ? number : 0 };
            var entry = LogEntry.FromFrame(LogEntry.Create(new LogPosition(new Epoch(1), 1), 0, 0, draft).Frame);
            var letter = Letter.Decode(new Letter(1, 2, 3, data) { Stamp = number, Trace = entry.Trace }.Encode());

            Assert.Equal((EntryKind.Command, draft.WallTime), (entry.Kind, entry.WallTime));
            Assert.Equal([data, record, data], [entry.Payload.ToArray(), entry.Record.ToArray(), letter.Command.ToArray()]);
            Assert.Equal((trace.Context.TraceId, trace.Hops, number), (letter.Trace.Context.TraceId, letter.Trace.Hops, letter.Stamp));
        });

    [Fact]
    public void Each_beginning_of_a_row_has_its_mark_or_none() =>
        Gen.Select(Gen.Enum<BacklogList>(), Gen.Long[0, long.MaxValue], Gen.Byte.Array).Sample((list, time, command) =>
        {
            var row = new WaitingRow(list, time, command) { Previous = time / 2, Trouble = "ä", Refusal = "" }.Encode();
            var marks = Enumerable.Range(0, row.Length).Select(length => WaitingRow.MarkOf(row.AsSpan(0, length)));
            Assert.Equal([null, new(list, time)], marks.Distinct());
            Assert.Equal(row, WaitingRow.Decode(row).Encode());
        });

    [Fact]
    public void Added_keys_behave_like_others_through_undos_and_flushes() => Gen.Select(Gen.Int[0, 5], Gen.Byte[0, 2]).Array.Sample(steps =>
    {
        using var store = new InMemoryStore();
        var space = new StateSpace(store, new GroupKeys(new GroupId("any")).State(0));
        HashSet<byte> keys = [], committed = [];
        foreach (var (step, key) in steps)
        {
            space.Begin();
            if (step < 2 && keys.Add(key))
                space.Add([key], [1]);
            else if (step is 2 && keys.Remove(key))
                space.Delete([key]);
            else if (step is 3)
                space.Undo();
            else if (step > 3)
                space.Commit();
            (keys, committed) = (step is 3 ? [.. committed] : keys, step > 3 ? [.. keys] : committed);
            if (step is 5)
                store.Write(space.TakeFlush(), sync: false);
            space.Flushed();
            Assert.Equal(keys.Order(), space.Scan([], null).Select(row => row.Key[0]));
            Assert.Equal(keys.Contains(key), space.Get([key]) is not null);
        }
    });

    [Fact]
    public void A_message_of_a_derived_type_can_be_read_as_a_command_of_its_target() => Assert.Equal(
        new Credit(5), JsonCodec.Default.Decode<WalletCommand>(MessageCodec<Credit>.Instance.Encode(new Credit(5), JsonCodec.Default)));
}
