using System.IO.Hashing;
using System.Text;

namespace Actors.Persistence;

/// <summary>One of <paramref name="Count"/> parts of all persistence ids. The default has all of them.</summary>
internal readonly record struct IdSlice(int Index, int Count)
{
    public bool IsAll => Count <= 1;

    public static IdSlice Of(string id, int count) =>
        Enumerable.Range(0, count).Select(index => new IdSlice(index, count)).First(slice => slice.Contains(id));

    /// <summary>Stored offsets depend on this hash.</summary>
    public bool Contains(ReadOnlySpan<byte> id) => IsAll || XxHash32.HashToUInt32(id) % Count == Index;

    public bool Contains(string id) => IsAll || Contains(Encoding.UTF8.GetBytes(id));
}
