using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Actors.Persistence.Projections;

/// <summary>The last event of an unfinished scan, which reads a group's events up to the place <paramref name="Cut"/>.</summary>
internal sealed record ScanPosition(int Group, long Cut, string Id, long Number)
{
    /// <summary>If it is set, <see cref="Id"/> is only the beginning of the id with this hash.</summary>
    public ulong? IdHash { get; init; }
}

/// <summary>The stored offset of a slice, such as <c>12.0.0</c>, or <c>12.0.0/1/4711/order-7/3</c> during a scan of group 1.</summary>
/// <param name="Places">For each group, the place up to which all events are committed. It is 0 until the group's scan ends.</param>
internal sealed record SliceOffset(long[] Places, ScanPosition? Scan = null)
{
    /// <summary>With the places of 64 restored groups, the text still fits into the 1,400 characters of a database's column.</summary>
    private const int MaxIdCharacters = 200;

    /// <exception cref="FormatException">The text has another form.</exception>
    public static SliceOffset Parse(string text)
    {
        if (text.Split('/') is not [var places, var group, var cut, var id, var number, .. var hash])
            return new SliceOffset([.. GroupOffsets.Parse(text).Positions]);
        var scan = new ScanPosition((int)NumberIn(group), NumberIn(cut), Uri.UnescapeDataString(id), NumberIn(number))
        {
            IdHash = hash is [var digits] ? ulong.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture) : null,
        };
        return Parse(places) with { Scan = scan };

        static long NumberIn(string digits) => long.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);
    }

    /// <summary>This offset with the whole id of its scan. Null when it is of another journal.</summary>
    public async Task<SliceOffset?> FindInAsync(JournalGroups journal)
    {
        long[] reached = [.. Places.Select((place, group) => group == Scan?.Group ? Scan.Cut : place)];
        if (!await journal.HasReachedAsync(reached).ConfigureAwait(false))
            return null;
        if (Scan is not { IdHash: { } hash })
            return this;
        var client = await journal.ReaderAsync(Scan.Group).ConfigureAwait(false);
        await foreach (var page in client.ListIdPagesAsync(prefix: Scan.Id).ConfigureAwait(false))
        {
            if (page.FirstOrDefault(each => HashOf(each.Id) == hash) is { } whole)
                return this with { Scan = Scan with { Id = whole.Id, IdHash = null } };
        }

        return null;
    }

    public override string ToString()
    {
        var places = string.Join('.', Places);
        if (Scan is null)
            return places;
        var id = Uri.EscapeDataString(Scan.Id);
        var hash = Scan.IdHash;
        if (id.Length > MaxIdCharacters)
        {
            id = EscapedBeginningOf(Scan.Id);
            hash = HashOf(Scan.Id);
        }

        var text = string.Create(CultureInfo.InvariantCulture, $"{places}/{Scan.Group}/{Scan.Cut}/{id}/{Scan.Number}");
        return hash is null ? text : $"{text}/{hash:x}";
    }

    private static ulong HashOf(string id) => XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(id));

    private static string EscapedBeginningOf(string id)
    {
        var beginning = new StringBuilder();
        foreach (var escaped in id.EnumerateRunes().Select(rune => Uri.EscapeDataString(rune.ToString())))
        {
            if (beginning.Length + escaped.Length > MaxIdCharacters)
                break;
            beginning.Append(escaped);
        }

        return beginning.ToString();
    }
}
