namespace Actors.Hosting.Http.Recording;

/// <summary>One line of the cluster's history. The node that has witnessed it writes it, and no node changes it afterwards.</summary>
/// <param name="At">When, in milliseconds since 1970.</param>
/// <param name="Kind">A word of <see cref="EventKinds"/>.</param>
/// <param name="Node">The node that it is about.</param>
/// <param name="Text">The sentence.</param>
internal sealed record Event(long At, string Kind, string Node, string Text)
{
    /// <summary>The same for the lines of several witnesses of one thing, of which only one is shown. Usually null.</summary>
    public string? Subject { get; init; }
}

internal static class EventKinds
{
    /// <summary>Another node leads a group.</summary>
    public const string Leader = "leader";

    public const string Left = "left";
    public const string Joined = "joined";
    public const string Evicted = "evicted";
    public const string Started = "started";

    /// <summary>A process did not run for a while.</summary>
    public const string Stalled = "stalled";

    /// <summary>A person has done something to a node of <c>actors up</c>.</summary>
    public const string Trial = "trial";

    /// <summary>How long the callers at a node have waited during another event.</summary>
    public const string Waited = "waited";
}
