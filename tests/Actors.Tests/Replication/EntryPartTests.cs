using Actors.Membership;
using Actors.Replication;
using Actors.Wire;
using CsCheck;

namespace Actors.Tests.ReplicationTests;

public sealed class EntryPartTests
{
    [Fact, Gate]
    public void Parts_in_any_order_and_with_copies_give_the_entry_when_none_is_missing() =>
        Gen.Select(Gen.OneOf(Gen.Int[LogEntry.HeaderBytes, 300_000], Gen.Const(LogEntry.MaxBytes)), Gen.Int).Sample(
            (bytes, seed) =>
            {
                var random = new Random(seed);
                var payload = new byte[bytes - LogEntry.HeaderBytes];
                random.NextBytes(payload);
                var draft = new EntryDraft(EntryKind.Command, default, 1, 1, default, payload);
                var entry = LogEntry.Create(new LogPosition(new Epoch(1), 2), 7, 0, draft);
                var incoming = new IncomingEntry();
                var missing = Enumerable.Range(0, EntryPart.CountFor(bytes)).ToHashSet();
                while (missing.Count > 0)
                {
                    var ordinal = random.Next(EntryPart.CountFor(bytes));
                    missing.Remove(ordinal);
                    var whole = incoming.Add(ReadBack(EntryPart.Of(entry, ordinal)));
                    Assert.Equal(missing.Count == 0 ? true : null, whole?.Follows(7));
                }
            },
            iter: 10);

    [Theory]
    [InlineData(LogEntry.MaxBytes + 1, 0, EntryPart.MaxBytes)]
    [InlineData(-1, 0, 0)]
    [InlineData(200_000, -1, EntryPart.MaxBytes)]
    [InlineData(200_000, int.MaxValue, EntryPart.MaxBytes)]
    [InlineData(200_000, 12, EntryPart.MaxBytes)]
    [InlineData(200_000, 0, 1)]
    public void A_part_with_impossible_lengths_is_malformed(int entryBytes, int ordinal, int length) =>
        Assert.Throws<MalformedException>(() => ReadBack(new EntryPart(entryBytes, ordinal, new byte[length])));

    private static EntryPart ReadBack(EntryPart part)
    {
        var writer = new ByteWriter();
        part.Write(writer);
        var reader = new ByteReader(writer.Memory);
        return EntryPart.Read(ref reader);
    }
}
