namespace Actors.HttpCache.Forwarding;

/// <summary>The cache refuses one more stream from an origin. The origin has not failed.</summary>
internal sealed class TooManyStreamsException(int limit)
    : HttpRequestException(FormattableString.Invariant($"The origin has its limit of {limit} open streams (max-origin-streams)."));
