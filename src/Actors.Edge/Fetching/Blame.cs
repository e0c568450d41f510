using System.Net.Sockets;
using Actors.HttpCache.Forwarding;
using Microsoft.AspNetCore.Connections;

namespace Actors.Edge.Fetching;

/// <summary>Tells the failures of an origin from those that one viewer can cause at a healthy origin.</summary>
internal static class Blame
{
    // A healthy origin may hang up on an upload that is larger or slower.
    private const int SmallUpload = 64 << 10;
    private static readonly TimeSpan QuickUpload = TimeSpan.FromSeconds(1);

    public static bool IsOnOrigin(Exception error, OutgoingRequest request, TimeSpan elapsed)
    {
        if (error is TooManyStreamsException)
            return false;
        var kind = (error as HttpRequestException)?.HttpRequestError;
        if (kind is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
            || error.InnerException is TimeoutException || error.GetBaseException() is BudgetSpentException)
            return true;

        // The viewer has asked for gRPC, which the origin need not speak.
        if (request is { Version.Major: 2, VersionPolicy: HttpVersionPolicy.RequestVersionExact })
            return false;
        if (request.Content is null or { Headers.ContentLength: 0 } || kind is HttpRequestError.SecureConnectionError)
            return true;
        var hasHungUp = kind is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse
            || error.InnerException is IOException { InnerException: SocketException } and not ConnectionResetException;
        return hasHungUp && request.Content.Headers.ContentLength <= SmallUpload && elapsed < QuickUpload;
    }
}
