namespace Actors.Persistence;

/// <summary>The result of comparing a database with the journal that has imported it.</summary>
/// <param name="Difference">The first one; null when both sides are equal.</param>
/// <param name="ChangedIds">The ids that the database has changed since the import last looked at them.</param>
internal sealed record ImportVerification(RowTally Sql, RowTally Journal, string? Difference, long ChangedIds);

/// <summary>The events and snapshots of one side.</summary>
/// <param name="Hash">Of all their fields, in hexadecimal digits.</param>
internal sealed record RowTally(long Events, long Snapshots, string Hash);

/// <param name="Events">How many the journal had.</param>
internal sealed record DiscardedImport(long Events);
