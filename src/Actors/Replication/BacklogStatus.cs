namespace Actors.Replication;

/// <summary>The lists of a group's backlog. The numbers are stored, so they stay.</summary>
public enum BacklogList : byte
{
    /// <summary>Messages that their target has not confirmed.</summary>
    Messages = 0,

    /// <summary>Timers that have not fired, and keys that will expire.</summary>
    Timers = 1,

    /// <summary>Messages, timers and effects from the restore of a part of a cluster. They wait for an operator.</summary>
    Paused = 2,

    /// <summary>Refused timers and returns, messages without a target, and effects with a bad result. They wait for an operator.</summary>
    Parked = 3,

    /// <summary>The first effect of the group, or of each shard key, that has not been carried out.</summary>
    Effects = 4,
}

/// <summary>The length of each <see cref="BacklogList"/> of a group.</summary>
/// <param name="Messages">See <see cref="BacklogList.Messages"/>.</param>
/// <param name="Timers">See <see cref="BacklogList.Timers"/>.</param>
/// <param name="Paused">See <see cref="BacklogList.Paused"/>.</param>
/// <param name="Parked">See <see cref="BacklogList.Parked"/>.</param>
/// <param name="Age">How long the oldest message, overdue timer or effect without a call has waited.</param>
public sealed record BacklogStatus(long Messages, long Timers, long Paused, long Parked, TimeSpan Age)
{
    /// <summary>See <see cref="BacklogList.Effects"/>.</summary>
    public long Effects { get; init; }

    /// <summary>Those of <see cref="Effects"/> that have failed, and pause or are tried again.</summary>
    public long FailingEffects { get; init; }
}

/// <summary>One message, timer or effect, or the paused effects of one shard key.</summary>
/// <param name="Id">Names the item in an operator's request.</param>
/// <param name="Time">When the message was sent, or when the timer or the effect's next step is due. Null for restored effects.</param>
/// <param name="Text">One line for a person, with the reason if the item is parked.</param>
public sealed record BacklogItem(string Id, DateTimeOffset? Time, string Text)
{
    /// <summary>What an operator should know before the item runs, in one line; usually empty.</summary>
    public string Warning { get; init; } = "";
}
