namespace Actors.Replication.Backlog;

/// <summary>The lists of the index that an operator does not name. The numbers are stored, so they stay.</summary>
internal static class InnerLists
{
    /// <summary>Effects in their first call, by the end of their claim.</summary>
    public const BacklogList Calls = (BacklogList)5;

    /// <summary>Effects that have failed, by the end of their pause or of their next claim.</summary>
    public const BacklogList Failing = (BacklogList)6;

    /// <summary>Channels without a waiting message, by the time at which they close.</summary>
    public const BacklogList Channels = (BacklogList)7;

    public const int Count = (int)Channels + 1;

    /// <summary>The lists that an operator sees as one.</summary>
    public static BacklogList[] PartsOf(BacklogList list) => list is BacklogList.Effects ? [list, Calls, Failing] : [list];
}
