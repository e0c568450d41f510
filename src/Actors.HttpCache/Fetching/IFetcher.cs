using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.HttpCache.Fetching;

/// <summary>Tells the cache under which key the response to one request is stored, and gets the response after a miss.</summary>
internal interface IFetcher
{
    CacheKey Key { get; }

    /// <summary>A timestamp. A response that was fetched earlier may answer only after the origin has confirmed it.</summary>
    long TrustedFrom { get; }

    /// <summary>How near to the origin the request is. It joins no fetch of a lower tier, which may be waiting for its sender.</summary>
    int Tier { get; }

    /// <summary>The client is signed in, and the origin gets its <see cref="HttpContext.User"/>.</summary>
    bool KnowsUser(HttpContext client) => false;

    /// <summary>Compression also covers responses that are not stored. An application has its own middleware for these.</summary>
    bool CompressesPassing => false;

    /// <summary>A header of the request has prevented a copy.</summary>
    void ReportPersonal(string header)
    {
    }

    /// <summary>A fetch of this request has left a whole and fresh copy of an object.</summary>
    void ReportStored(StoredResponse copy)
    {
    }

    /// <summary>A change or a newer answer has outdated the copies of a key. The task never fails.</summary>
    Task ReportOutdatedAsync(CacheKey outdated) => Task.CompletedTask;

    /// <summary>Lets the origin answer the client itself.</summary>
    Task PassAsync(HttpContext client);

    /// <summary>Copies what a fetch needs of the client's request, because the fetch may outlive the client.</summary>
    /// <param name="headers">The headers for the origin.</param>
    /// <returns>Sends the request, and writes the answer to <paramref name="response"/>.</returns>
    Func<Task> Prepare(HttpContext client, HeaderDictionary headers, FetchResponse response);
}
