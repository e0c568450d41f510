namespace Actors.Persistence;

/// <summary>Gives the pages of one scan in order, and keeps several queries in flight.</summary>
/// <remarks>A page tells only where the next one begins. So the scan is split ahead into segments of about one page.</remarks>
internal sealed class ScanReader(JournalClient client, Subscriber subscriber, string tag, long cut)
{
    /// <summary>A query spends most of its time waiting for the network, the disk and other threads.</summary>
    private const int SegmentsInFlight = 4;

    /// <summary>Less than a page, because the second page of a segment is not read ahead.</summary>
    private const int WantedBytes = JournalMachine.PageBytes * 4 / 5;

    private const int FirstRows = 128;

    private readonly Queue<Segment> _inFlight = new();
    private long _rowsRead;     // this and the next one count since the last split
    private long _bytesRead;

    public async IAsyncEnumerable<ScanPage> ReadAsync(ScanCursor from)
    {
        Queue<ScanCursor?> ends = new();
        var rows = FirstRows;
        for (ScanCursor? next = from; next is not null || _inFlight.Count > 0;)
        {
            while (next is { } start && _inFlight.Count < SegmentsInFlight)
            {
                if (ends.Count == 0)
                {
                    rows = TakeEstimate() ?? rows;
                    ends = new(await ScanQueries.SplitAsync(client, subscriber, start, rows).ConfigureAwait(false));
                }

                next = ends.Dequeue();
                _inFlight.Enqueue(new Segment(ReadPageAsync(start, until: next), Until: next, rows));
            }

            var segment = _inFlight.Dequeue();
            for (var reading = segment.FirstPage; reading is not null;)
            {
                var page = await reading.ConfigureAwait(false);
                reading = page.Next is { } rest ? ReadPageAsync(rest, segment.Until) : null;
                _bytesRead += page.Bytes;
                yield return page;
            }

            _rowsRead += segment.Rows;
        }
    }

    /// <summary>The rows that would have given the latest segments the wanted size. Null when none has been read.</summary>
    private int? TakeEstimate()
    {
        if (_bytesRead == 0)
            return null;
        var rows = Math.Clamp(_rowsRead * WantedBytes / _bytesRead, 1, JournalMachine.MaxSteps);
        _rowsRead = 0;
        _bytesRead = 0;
        return (int)rows;
    }

    private Task<ScanPage> ReadPageAsync(ScanCursor from, ScanCursor? until) =>
        ScanQueries.ReadPageAsync(client, subscriber, tag, cut, from, until);

    private sealed record Segment(Task<ScanPage> FirstPage, ScanCursor? Until, int Rows);
}
