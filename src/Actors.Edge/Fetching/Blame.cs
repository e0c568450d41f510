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

    /// <summary>No connection to the origin came about.</summary>
    public static bool IsUnreached(Exception error) => error is OperationCanceledException { InnerException: TimeoutException }
        || (error as HttpRequestException)?.HttpRequestError
            is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError;

    /// <summary>An open connection was reset, or has timed out.</summary>
    public static bool IsCut(Exception error) => error.InnerException is IOException { InnerException: SocketException };

    public static bool IsBudgetSpent(Exception error) => error.GetBaseException() is BudgetSpentException;

    /// <summary>The origin has got no byte of the request.</summary>
    /// <remarks>With <c>Expect</c>, .NET sends a request again after a lost connection. So an earlier try may have arrived.</remarks>
    public static bool IsUnsent(Exception error, OutgoingRequest request) => IsUnreached(error) && request.Headers.Expect.Count == 0;

    /// <summary>The reason for a line of the log.</summary>
    /// <param name="isWrite">The request is not sent again when its connection closes.</param>
    public static string Describe(Exception error, bool isWrite)
    {
        var reason = error.GetBaseException().Message;
        var hasClosed = error is HttpRequestException { HttpRequestError: HttpRequestError.ResponseEnded } || IsCut(error);
        return isWrite && hasClosed
            ? $"{reason.TrimEnd('.')}; if the origin closes idle connections, set origin-idle-time below its time"
            : reason;
    }

    public static bool IsOnOrigin(Exception error, OutgoingRequest request, TimeSpan elapsed)
    {
        if (error is TooManyStreamsException)
            return false;
        var kind = (error as HttpRequestException)?.HttpRequestError;
        if (kind is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError
            || error.InnerException is TimeoutException || IsBudgetSpent(error))
            return true;

        // The viewer has asked for gRPC, which the origin need not speak.
        if (request.NeedsHttp2)
            return false;
        if (request.Content is null or { Headers.ContentLength: 0 } || kind is HttpRequestError.SecureConnectionError)
            return true;
        var hasHungUp = kind is HttpRequestError.ResponseEnded or HttpRequestError.InvalidResponse
            || (IsCut(error) && error.InnerException is not ConnectionResetException);
        return hasHungUp && request.Content.Headers.ContentLength <= SmallUpload && elapsed < QuickUpload;
    }
}
