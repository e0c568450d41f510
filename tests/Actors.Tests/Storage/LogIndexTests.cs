using System.Buffers.Binary;
using Actors.Storage;
using CsCheck;

namespace Actors.Tests.StorageTests;

public class LogIndexTests
{
    // Heads that begin with each other, so that the keys of one series lie between those of another.
    private static readonly Gen<byte[]> Key = Gen.Select(
        Gen.OneOf<byte>(0, 1).Array[0, 3],
        Gen.OneOf(Gen.ULong[0, 6], Gen.ULong[1UL << 56, (1UL << 56) + 3]),
        (head, number) => (byte[])[.. head, .. BitConverter.GetBytes(number).Reverse()]);

    private static readonly Gen<byte[]> Bound = Gen.OneOf(Key, Gen.OneOf<byte>(0, 1).Array[0, 12]);

    [Fact, Gate]
    public void The_index_behaves_like_a_sorted_dictionary() =>
        Gen.Select(Gen.Bool, Key, Bound, Bound).Array[0, 60].Sample(steps =>
        {
            var index = new LogIndex();
            var model = new SortedDictionary<byte[], LogPlace>(BytesComparer.Instance);
            for (var i = 0; i < steps.Length; i++)
            {
                var (puts, key, from, to) = steps[i];
                if (puts || i % 4 != 0)
                {
                    index.Put(key, new LogPlace(1, (uint)i));
                    model[key] = new LogPlace(1, (uint)i);
                }
                else
                {
                    index.Remove(from, to);
                    foreach (var gone in Between(model, from, to).ToList())
                        model.Remove(gone.Key);
                }

                Assert.Equal(model.TryGetValue(key, out var place) ? place : null, index.Find(key));
                Assert.Equal(model.Count == 0 ? null : model.Values.Min(), index.Oldest());
                Assert.Equal(Text(model), Text(index));
                Assert.Equal(Text(Between(model, from, to)), Text(index.Copy(from, to)));
            }
        });

    [Fact]
    public void No_put_into_a_long_log_allocates_a_large_array()
    {
        var (index, key, most) = (new LogIndex(), new byte[LogIndex.NumberBytes], 0L);
        for (var number = 0u; number <= 300_000; number++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(key, number);
            var before = GC.GetAllocatedBytesForCurrentThread();
            index.Put(key, new LogPlace(1, number));
            most = Math.Max(most, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.InRange(most, 1, 85_000);
        Assert.Equal(new LogPlace(1, 300_000), index.Find(key));
    }

    private static IEnumerable<KeyValuePair<byte[], LogPlace>> Between(IEnumerable<KeyValuePair<byte[], LogPlace>> pairs, byte[] from, byte[] to) =>
        pairs.Where(pair => BytesComparer.Instance.Compare(pair.Key, from) >= 0 && BytesComparer.Instance.Compare(pair.Key, to) < 0);

    private static string Text(IEnumerable<KeyValuePair<byte[], LogPlace>> pairs) => string.Join(' ', pairs.Select(pair => $"{Convert.ToHexString(pair.Key)}={pair.Value}"));

    private static string Text(LogIndex index) => Text(index.All().Select(entry => KeyValuePair.Create(entry.Key, entry.Place)));
}
