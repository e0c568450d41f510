using System.Globalization;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Actors.Hosting.Http;

/// <summary>
/// The conditions of a request on the revision of its key: <c>If-Match</c> and <c>If-None-Match</c> (RFC 9110, section 13.1).
/// </summary>
internal sealed class Conditions
{
    private readonly IList<EntityTagHeaderValue> _match;
    private readonly IList<EntityTagHeaderValue> _noneMatch;

    /// <summary>Reads both headers.</summary>
    /// <exception cref="ProblemException">A header is neither <c>*</c> nor a list of entity tags.</exception>
    public Conditions(HttpRequest request)
    {
        _match = TagsOf(request, HeaderNames.IfMatch);
        _noneMatch = TagsOf(request, HeaderNames.IfNoneMatch);
    }

    public bool HasMatch => _match.Count > 0;

    /// <summary>
    /// Both headers as one condition, which the group checks while it applies a write. Null when one condition cannot express them.
    /// </summary>
    public Precondition? Single => (_match, _noneMatch) switch
    {
        ([], []) => Precondition.None,
        ([], [var tag]) when IsAny(tag) => Precondition.IfMissing,
        ([var tag], []) when IsAny(tag) => Precondition.IfPresent,
        ([{ IsWeak: false } tag], []) when RevisionOf(tag) is { } revision => Precondition.IfRevision(revision),
        _ => null,
    };

    /// <summary>The entity tag of a revision.</summary>
    public static string TagOf(long revision) => string.Create(CultureInfo.InvariantCulture, $"\"{revision}\"");

    /// <summary>
    /// True when <c>If-None-Match</c> names the revision, so the client already has the value. The comparison is weak, because a proxy that
    /// compresses makes a tag weak.
    /// </summary>
    public bool IsKnown(long revision) => Names(_noneMatch, revision, strongly: false);

    /// <summary>
    /// Requires that <c>If-Match</c> names the revision (0 for a missing key). The comparison is strong. Without the header, every revision
    /// is accepted.
    /// </summary>
    /// <exception cref="ProblemException">The header names another revision.</exception>
    public void RequireMatch(long revision)
    {
        if (HasMatch && !Names(_match, revision, strongly: true))
            throw new ProblemException(Problem.ConditionFailed(revision, _match.Any(tag => tag.IsWeak) ? "; If-Match never matches a weak tag (W/), as a compressing proxy creates it: send the tag without W/" : ""));
    }

    private static bool Names(IList<EntityTagHeaderValue> tags, long revision, bool strongly)
    {
        if (tags.Count == 0 || revision == 0)
            return false;
        var present = new EntityTagHeaderValue(TagOf(revision));
        return tags.Any(tag => IsAny(tag) || tag.Compare(present, strongly));
    }

    private static bool IsAny(EntityTagHeaderValue tag) => tag.Equals(EntityTagHeaderValue.Any);

    private static long? RevisionOf(EntityTagHeaderValue tag) =>
        long.TryParse(tag.Tag.AsSpan().Trim('"'), NumberStyles.None, CultureInfo.InvariantCulture, out var revision) && revision > 0 && tag.Tag == TagOf(revision) ? revision : null;

    private static IList<EntityTagHeaderValue> TagsOf(HttpRequest request, string header)
    {
        var lines = request.Headers[header];
        if (lines.Count == 0)
            return [];
        return EntityTagHeaderValue.TryParseStrictList(lines, out var tags) && tags.Count > 0 && (tags.Count == 1 || !tags.Any(IsAny))
            ? tags
            : throw new ProblemException(Problem.BadParameter(header, "must be * or revisions in quotes, such as \"42\" or \"42\", \"43\""));
    }
}
