using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Actors.Hosting.Http;

/// <summary>Compares the tags of two measurements in any order, and allocates nothing for it.</summary>
internal sealed class TagSetComparer : IEqualityComparer<Tag[]>, IAlternateEqualityComparer<ReadOnlySpan<Tag>, Tag[]>
{
    public Tag[] Create(ReadOnlySpan<Tag> alternate) => [.. alternate];

    public bool Equals(Tag[]? x, Tag[]? y) => Equals(new ReadOnlySpan<Tag>(x), y!);

    public bool Equals(ReadOnlySpan<Tag> alternate, Tag[] other)
    {
        foreach (var tag in alternate)
        {
            if (!Contains(other, tag))
                return false;
        }

        return alternate.Length == other.Length;
    }

    public int GetHashCode(Tag[] obj) => GetHashCode(new ReadOnlySpan<Tag>(obj));

    public int GetHashCode(ReadOnlySpan<Tag> alternate)
    {
        var hash = 0;
        foreach (var tag in alternate)
            hash = unchecked(hash + (tag.Value?.GetHashCode() ?? 0));
        return hash;
    }

    private static bool Contains(Tag[] tags, Tag wanted)
    {
        foreach (var tag in tags)
        {
            if (tag.Key == wanted.Key && Equals(tag.Value, wanted.Value))
                return true;
        }

        return false;
    }
}
