namespace Actors.Storage;

/// <summary>A list in pages. Adding an item, or removing items at either end, never copies more than one page.</summary>
/// <remarks>One array would have to be copied as it grows, and with millions of items that holds up all writes.</remarks>
/// <param name="pageBits">A page has 2 to this power items. By default, items of 16 bytes stay out of the heap for large objects.</param>
internal sealed class PagedList<T>(int pageBits = 10)
    where T : unmanaged
{
    private readonly List<T[]> _pages = [];
    private int _start;     // the items of the first page before it were removed

    public int Count { get; private set; }

    private int PageLength => 1 << pageBits;

    public ref T this[int index] => ref _pages[(_start + index) >> pageBits][(_start + index) & (PageLength - 1)];

    public void Insert(int index, T item)
    {
        var end = _start + Count;
        if (end >> pageBits == _pages.Count)
            _pages.Add(new T[end == 0 ? 1 : PageLength]);       // a short list takes little memory
        else if (end < PageLength && end == _pages[0].Length)
            _pages[0] = [.. _pages[0], .. new T[Math.Min(end, PageLength - end)]];
        for (var i = Count++; i > index; i--)
            this[i] = this[i - 1];
        this[index] = item;
    }

    /// <summary>Removes the items from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public void Remove(int from, int to)
    {
        if (from >= to)
            return;
        if (from == 0)
        {
            _pages.RemoveRange(0, (_start + to) >> pageBits);
            _start = (_start + to) & (PageLength - 1);
        }
        else
        {
            for (var i = to; i < Count; i++)
                this[from + i - to] = this[i];
        }

        Count -= to - from;
        var used = (_start + Count + PageLength - 1) >> pageBits;
        _pages.RemoveRange(used, _pages.Count - used);
    }

    /// <summary>A copy of the items from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public PagedList<T> Copy(int from, int to)
    {
        var copy = new PagedList<T>(pageBits) { Count = to - from };
        for (var at = from; at < to; at += PageLength)
        {
            var page = new T[Math.Min(copy.Count, PageLength)];
            var length = Math.Min(to - at, PageLength);
            var (source, offset) = Math.DivRem(_start + at, PageLength);
            var first = Math.Min(length, PageLength - offset);
            Array.Copy(_pages[source], offset, page, 0, first);
            if (first < length)
                Array.Copy(_pages[source + 1], 0, page, first, length - first);
            copy._pages.Add(page);
        }

        return copy;
    }
}
