namespace Actors.Hosting.Projections;

/// <summary>The error of a slice that has stopped for deleted events, and the operator's acceptance of that gap.</summary>
/// <remarks>The error begins with the end of the journal. It is stored and parsed, so its beginning stays.</remarks>
internal static class GapStop
{
    private const string Beginning = "events up to offset ";
    private const int MaxIdLength = 100;

    /// <summary>An acceptance is stored among the skipped events. No event has this number.</summary>
    private const long AcceptanceNumber = 0;

    public static string ErrorOf(string projection, string offset, string persistenceId)
    {
        var id = string.Concat(persistenceId.ReplaceLineEndings(" ").EnumerateRunes().Take(MaxIdLength));
        return $"{Beginning}{offset} were deleted before it read them, as in '{id}': "
            + $"to continue without them, run 'actors projections accept-gap {projection} --yes'";
    }

    /// <summary>Null for any other error.</summary>
    public static EventId? AcceptanceOf(string? error) => error?.StartsWith(Beginning, StringComparison.Ordinal) is true
        ? new EventId(error[Beginning.Length..].Split(' ')[0], AcceptanceNumber)
        : null;

    /// <summary>The offsets up to which an operator has accepted gaps since the last rebuild.</summary>
    public static IEnumerable<string> AcceptedIn(ProjectionHistory history) =>
        history.Skips.Where(skip => skip.SequenceNr == AcceptanceNumber).Select(skip => skip.PersistenceId);
}
