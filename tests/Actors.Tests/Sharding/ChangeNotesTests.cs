using Actors.Sharding;
using CsCheck;

namespace Actors.Tests.ShardingTests;

public sealed class ChangeNotesTests
{
    private static readonly PlaceRange Range = new([10], [30]);

    [Fact]
    public void Notes_stay_within_their_limit_and_have_every_change_that_they_claim_to_have() => Gen.Select(Gen.Byte[0, 40].Array[0, 200], Gen.Int[0, 4_000]).Sample((keys, limit) =>
    {
        var notes = new ChangeNotes(Range, 0, limit);
        var changes = keys.Select((key, i) => (Key: key, Revision: 1 + (i / 2))).ToList();      // a command may change several keys
        changes.ForEach(change => notes.Add([change.Key], change.Revision));
        var claimed = changes.Where(change => change.Revision > notes.CompleteAfter && Range.Contains([change.Key])).Select(change => change.Key);
        Assert.Equal(claimed.Distinct().Order(), notes.After(notes.CompleteAfter, []).Select(key => key[0]));
        Assert.InRange(notes.After(0, []).Count(), 0, limit / 100);
    });

    [Fact]
    public void Repeated_changes_and_keys_that_stay_take_no_room()
    {
        var notes = new ChangeNotes(Range, 0, mostBytes: 200);
        for (byte revision = 1; revision < 100; revision++)
        {
            notes.Add([10], revision);
            notes.Add([30, revision], revision);
        }

        Assert.Equal(0, notes.CompleteAfter);
    }
}
