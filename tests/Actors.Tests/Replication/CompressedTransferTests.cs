using Actors.Membership;
using Actors.Replication;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Wire;
using Akka.Actor;
using static Actors.Testing.Entries;

namespace Actors.Tests.ReplicationTests;

/// <summary>A state transfer is compressed when its receiver has announced that it reads that.</summary>
public sealed class CompressedTransferTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly StateOffer Offer = new(Group, new Epoch(3), Member("n1"), Member("n2"), At(2, 9), default);
    private static readonly FetchState OldFetch = new(Group, Offer.Epoch, Offer.To, Offer.Position, StateCursor.Start, null);
    private static readonly FetchState Fetch = OldFetch with { ReadsCompressed = true };
    private static readonly byte[] Text = [.. Enumerable.Range(0, 20_000).Select(i => (byte)('a' + (i % 26)))];

    [Theory]
    [InlineData(true, "C", 1_000)]
    [InlineData(false, "c", 21_000)]
    public void Only_a_receiver_that_announces_it_gets_compressed_chunks(bool announces, string letter, int mostBytes)
    {
        var chunk = AnswerTo(announces ? Fetch : OldFetch, Text);
        Assert.Equal(letter, ReplicationCodec.Manifest(chunk));
        Assert.InRange(ReplicationCodec.Encode(chunk).Length, 1, mostBytes);
        Assert.Equal(Text, Assert.Single(OverTheWire(chunk).Pieces).Bytes.ToArray());
    }

    [Fact]
    public void Random_values_travel_as_they_are()
    {
        var value = new byte[20_000];
        new Random(1).NextBytes(value);
        Assert.Null(AnswerTo(Fetch, value).Compressed);
    }

    [Fact]
    public void The_number_of_chunks_travels_in_flags_that_older_programs_ignore()
    {
        var wide = Fetch with { Chunks = FetchWindow.MostChunks };
        Assert.Equal((true, wide.Chunks), (OverTheWire(wide).ReadsCompressed, OverTheWire(wide).Chunks));
        Assert.Equal(ReplicationCodec.Encode(Fetch).Length, ReplicationCodec.Encode(wide).Length);
    }

    [Fact]
    public void The_announcement_comes_after_all_that_older_programs_read() =>
        Assert.Equal(ReplicationCodec.Encode(OldFetch), ReplicationCodec.Encode(Fetch)[..^sizeof(int)]);

    [Fact]
    public void A_chunk_that_is_cut_or_has_another_length_than_it_claims_is_malformed()
    {
        var chunk = AnswerTo(Fetch, Text);
        var whole = chunk.Compressed!;
        int[] lengths = [-1, 0, whole.Length - 1, whole.Length + 1, CompressedPieces.MaxLength + 1, int.MaxValue];
        var wrong = lengths.Select(length => whole with { Length = length })
            .Concat(Enumerable.Range(0, whole.Bytes.Length).Select(length => whole with { Bytes = whole.Bytes[..length] }));
        Assert.All(wrong, pieces => Assert.Throws<MalformedException>(() => OverTheWire(chunk with { Compressed = pieces })));
    }

    private static T OverTheWire<T>(T message) where T : ReplicationMessage =>
        (T)ReplicationCodec.Decode(ReplicationCodec.Manifest(message), ReplicationCodec.Encode(message));

    private StateChunk AnswerTo(FetchState fetch, byte[] value)
    {
        using var store = new InMemoryStore();
        var keys = new GroupKeys(Group).State(0);
        var writes = new WriteSet();
        writes.Put(Table.State, keys.Of("key"u8), value);
        store.Write(writes, sync: true);
        var sender = StateSender.Props(store.Snapshot(), keys, Offer, 64 << 10, memory: 0, chunk => TestActor.Tell(chunk));
        Sys.ActorOf(sender).Tell(OverTheWire(fetch));
        return ExpectMsg<StateChunk>(TimeSpan.FromMinutes(1));
    }
}
