using System.Diagnostics;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Forwarding;

/// <summary>Gets the response to one request from another server. A subclass chooses the server.</summary>
internal abstract class ServerFetcher(Forwarder forwarder, CacheKey key) : IFetcher
{
    public CacheKey Key => key;
    public virtual long TrustedFrom => long.MinValue;
    public virtual int Tier => 0;
    public virtual bool CompressesPassing => true;

    /// <summary>The first choice, such as <c>http://127.0.0.1:9000</c>.</summary>
    public abstract string Server { get; }

    public abstract Task<HttpResponseMessage> SendAsync(OutgoingRequest request, CancellationToken cancellation);

    /// <summary>May change the answer to a request that has failed, and returns its text.</summary>
    public virtual string Explain(Exception? error, IHttpResponseFeature answer)
    {
        if (error is not TooManyStreamsException refusal)
            return "The origin does not answer.";
        answer.StatusCode = StatusCodes.Status503ServiceUnavailable;
        answer.Headers.RetryAfter = "1";
        return refusal.Message;
    }

    /// <summary>The request has failed, and the client is not the cause.</summary>
    public virtual void Report(string method, Exception? error)
    {
    }

    public virtual void ReportPersonal(string header)
    {
    }

    public virtual void ReportStored(StoredResponse copy)
    {
    }

    public virtual Task ReportOutdatedAsync(CacheKey outdated) => Task.CompletedTask;

    public Task PassAsync(HttpContext client) => forwarder.PassAsync(client, this);

    public Func<Task> Prepare(HttpContext client, HeaderDictionary headers, FetchResponse response)
    {
        var trace = Activity.Current?.Context ?? default;
        return () => forwarder.FetchAsync(new OutgoingRequest(HttpMethod.Get, headers) { Fetch = response }, this, trace);
    }
}
