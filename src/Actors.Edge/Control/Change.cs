using System.Text.Json.Serialization;
using Actors.Edge.Certificates;

namespace Actors.Edge.Control;

/// <summary>One change of the network. One of its four parts is set, except in <see cref="BlankChanges"/>.</summary>
/// <param name="Revision">Grows with each change.</param>
internal sealed record Change(long Revision, DistributionRecord? Distribution = null, SigningKey? Key = null, Invalidation? Invalidation = null)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public HostCertificate? Certificate { get; init; }

    /// <summary>A change replaces the earlier change with the same subject.</summary>
    public string Subject() =>
        Distribution is not null ? $"distribution {Distribution.Id}"
        : Key is not null ? $"key {Key.Id}"
        : Certificate is not null ? $"certificate {Certificate.Host}"
        : $"invalidation {Revision:D19}";
}

/// <summary>The settings of a distribution, and the facts about them that the control group needs.</summary>
/// <param name="Json">For <see cref="Settings.Distribution.Read"/>.</param>
/// <param name="Content">A hash of <see cref="Settings.Distribution.Content"/>.</param>
internal sealed record Edition(string Json, string Content, bool Asks, IReadOnlyList<string> Hosts, IReadOnlyList<string> OriginHosts, IReadOnlyDictionary<string, long> Budgets)
{
    public long Revision { get; init; }

    /// <summary>The revision since which the content has stayed the same. It is a part of each cache key.</summary>
    public long ContentSince { get; init; }
}

/// <param name="Current">Null when the distribution is deleted.</param>
/// <param name="Staged">Newer settings that only the edges in <see cref="FirstEdges"/> use.</param>
/// <param name="Stopped">Why the last roll-out was stopped.</param>
internal sealed record DistributionRecord(string Id, Edition? Current, Edition? Staged = null, string? Stopped = null)
{
    public IReadOnlyList<string> FirstEdges { get; init; } = [];

    /// <summary>From this revision on, all settings had <c>when-cut-off = ask</c>. Null when the present ones do not.</summary>
    public long? AsksSince { get; init; }

    public Edition? EditionFor(string edge) => Staged is not null && FirstEdges.Contains(edge) ? Staged : Current;

    public IEnumerable<Edition> Editions() => new[] { Current, Staged }.OfType<Edition>();
}

/// <param name="PublicKey">In PEM. Null when the key is withdrawn or unconfirmed.</param>
internal sealed record SigningKey(string Id, string Group, string? PublicKey)
{
    /// <summary>The public key from a backup, until an operator confirms it. It may have been withdrawn after the backup.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Unconfirmed { get; init; }

    public SigningKey Suspended() => this with { PublicKey = null, Unconfirmed = PublicKey ?? Unconfirmed };
}

/// <param name="Targets">Paths, paths with <c>*</c> at the end, and <c>tag:NAME</c>.</param>
internal sealed record Invalidation(string Distribution, IReadOnlyList<string> Targets);

/// <summary>The changes after one revision up to another, in order. A change that a later one has replaced is left out.</summary>
/// <param name="After">0 for the whole state. The whole state has no invalidations, so its receiver drops all copies.</param>
/// <param name="HasMore">This is a page, and the next page begins after <paramref name="Through"/>.</param>
internal sealed record News(long After, long Through, IReadOnlyList<Change> Changes, bool HasMore = false)
{
    /// <summary>The control group had no later change when the question for these news was asked.</summary>
    public bool IsLatest { get; init; }

    /// <summary>The revision with which the control group's history began. An accepted loss or a restore begins a new history.</summary>
    public long History { get; init; }
}
