namespace Actors.Storage;

/// <summary>Removes deleted rows from the files of a store. It works beside the writes, and its methods return at once.</summary>
internal interface IReclaimer
{
    /// <summary>Frees the space of the rows that were deleted between two keys, in all tables.</summary>
    void Reclaim(byte[] from, byte[] to);

    /// <summary>Frees the space of the log entries that were cut, and leaves the state as it is.</summary>
    void ReclaimLogs();

    /// <summary>Removes every row from the files that was deleted or overwritten before this call. It waits for older snapshots.</summary>
    /// <param name="done">Gets an empty text or the reason of a failure, on any thread.</param>
    void Erase(Action<string> done);

    /// <summary>As <see cref="Erase"/>, but it fails at once if a second copy of the files would use the disk's reserve.</summary>
    void EraseIfRoom(Action<string> done);
}
