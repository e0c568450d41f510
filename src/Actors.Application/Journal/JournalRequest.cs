namespace Actors.Persistence;

/// <summary>The first byte of a command or query of the journal. The numbers are in logs, so they stay.</summary>
internal enum JournalRequest : byte
{
    /// <summary>Stores events of one id, all or none.</summary>
    Write = 1,

    /// <summary>Stores a part of something large, which no reader sees yet.</summary>
    AddPart = 2,

    /// <summary>Applies a command that was too large for one entry and is stored in parts.</summary>
    Assemble = 3,

    DeleteEvents = 4,
    SaveSnapshot = 5,
    DeleteSnapshots = 6,

    /// <summary>Stores the number of the journal's groups, and whether plugin ids share them, unless that is stored already.</summary>
    Found = 7,

    /// <summary>Lets an id continue after numbers that have no events, as in the journal from which it is copied.</summary>
    Skip = 8,

    /// <summary>Marks an event as skipped, or takes that back. From the second level on.</summary>
    Mark = 9,

    /// <summary>Several writes, each with its own answer. From the third level on.</summary>
    WriteMany = 10,

    /// <summary>Changes the roster of fast failover. From the fourth level on.</summary>
    ChangeRoster = 11,

    /// <summary>Begins or renews one of the <see cref="Subscriptions"/>. This and the next command need the fifth level.</summary>
    Subscribe = 12,
    ExpireKeptEvents = 13,

    /// <summary>Gives up the deleted events that are kept for one projection. From the sixth level on.</summary>
    DropKeptEvents = 14,

    /// <summary>Some <see cref="Import.ImportStep"/>s. From the sixth level on.</summary>
    Import = 15,

    /// <summary>Empties a journal that an import has filled. From the seventh level on.</summary>
    DiscardImport = 16,

    /// <summary>Some <see cref="EntityStore.EntityCommit"/>s, each with its own answer. From the eighth level on.</summary>
    CommitEntities = 17,

    /// <summary>A <see cref="EntityStore.ParcelMark"/>. From the ninth level on.</summary>
    MarkParcel = 18,

    /// <summary>It only publishes <see cref="Topics.Waiters"/>. From the ninth level on.</summary>
    NoteWaiter = 19,

    /// <summary>An <see cref="EntityStore.ErasureStep"/>. From the tenth level on.</summary>
    ChangeErasures = 20,

    /// <summary>A <see cref="Moves.MoveStep"/>. From the tenth level on.</summary>
    Move = 21,

    /// <summary>The run of a move, and then any command for its target. From the tenth level on.</summary>
    Copy = 22,

    /// <summary>An <see cref="IndexStore.IndexCommand"/>. This and the next command need the tenth level.</summary>
    ChangeIndex = 30,

    /// <summary>Some <see cref="IndexStore.ClaimStep"/>s, each with its own answer.</summary>
    ChangeClaims = 31,

    /// <summary>This and the next one have any number of <see cref="TransactionStore.TransactionStep"/>s. They need level 10.</summary>
    CommitTransactions = 32,
    SettleTransactions = 33,

    ReadHighest = 64,
    ReadEvents = 65,
    ReadPart = 66,
    ReadSnapshot = 67,
    ReadAll = 68,
    ReadIds = 69,
    ReadGroups = 70,
    ListIds = 71,
    ListSnapshots = 72,
    ReadSlice = 73,
    HasKeptEvents = 74,
    ListHolders = 75,
    IsSubscriptionAtRest = 76,
    ReadImport = 77,
    ReadSummaries = 78,
    ReadSummariesWithSums = 79,
    ReadEntity = 80,
    ReadOwners = 81,
    ReadDeletions = 82,
    ReadUpkeep = 83,
    ReadErasures = 84,
    ReadLastErasures = 85,
    CountEvents = 86,
    ScanEvents = 87,
    SplitScan = 88,
    ReadIndex = 90,
    ReadTransactions = 91,
    ReadMove = 92,
}

internal static class JournalRequests
{
    /// <summary>Such a command may store timers and messages, so its entry needs a wall time.</summary>
    public static bool IsOfEntities(this JournalRequest request) =>
        request is JournalRequest.CommitEntities or JournalRequest.CommitTransactions or JournalRequest.SettleTransactions
            or JournalRequest.Move;
}
