using Actors.Replication;
using Actors.Storage;
using Actors.Wire;
using CsCheck;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

public sealed class RecordedEntryTests
{
    private static readonly Gen<byte[]> Bytes = Gen.Byte.Array[0, 8];

    [Fact]
    public void An_entry_keeps_its_token_payload_record_and_wall_time_apart() =>
        Gen.Select(Bytes, Bytes, Bytes, Gen.Long[0, 2]).Sample((token, payload, record, time) =>
        {
            var draft = Draft("") with { Token = token, Payload = payload, Record = record, WallTime = time };

            var entry = LogEntry.FromFrame(LogEntry.Create(At(1, 1), default, 0, draft).Frame);

            Assert.Equal([token, payload, record], [entry.Token.ToArray(), entry.Payload.ToArray(), entry.Record.ToArray()]);
            Assert.Equal((EntryKind.Command, time), (entry.Kind, entry.WallTime));
        });

    [Fact]
    public void A_record_that_does_not_fit_its_frame_is_refused() => Gen.Int.Where(length => length is < 0 or > 3).Sample(length =>
    {
        var frame = LogEntry.Create(At(1, 1), default, 0, Draft("ab") with { Record = new byte[1] }).Frame.ToArray();
        BitConverter.TryWriteBytes(frame.AsSpan(^sizeof(int)), length);

        Assert.Throws<MalformedException>(() => LogEntry.FromFrame(frame));
    });

    [Fact]
    public void An_overlay_shows_its_own_state_however_far_the_real_one_has_come() =>
        Gen.Select(Gen.Byte[0, 3], Gen.Bool, Gen.Int[0, 2]).Array[1, 40].Sample(steps =>
        {
            var (real, model) = (NewSpace(), NewSpace());
            var overlay = real.Overlay();
            var applied = 0;
            for (var index = 0; index < steps.Length; index++)
            {
                Apply(overlay, index);
                Apply(model, index);
                for (var commits = steps[index].Item3; commits > 0 && applied <= index; commits--)
                    Apply(real, applied++);
                overlay.Forget(applied, index + 1);

                Assert.Equal(Rows(model), Rows(overlay));
                Assert.All(steps, step => Assert.Equal(model.Get([step.Item1]), overlay.Get([step.Item1])));
            }

            void Apply(StateSpace space, int index)
            {
                var (key, deletes, _) = steps[index];
                if (deletes)
                    space.Delete([key]);
                else if (space.Get([key]) is null)
                    space.Add([key], [(byte)index]);
                else
                    space.Put([key], [(byte)index]);
            }
        });

    private static StateSpace NewSpace() => new(new InMemoryStore(), Keys.State(0));

    private static IEnumerable<(byte, byte)> Rows(StateSpace space) => space.Scan([], null).Select(row => (row.Key[0], row.Value[0]));
}
