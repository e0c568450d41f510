using System.Buffers;
using System.Diagnostics;
using System.Text;
using Actors.HttpCache.Fetching;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Telemetry;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.HttpCache.Forwarding;

/// <summary>Brings the response of another server into the cache, or past the cache to its client.</summary>
internal sealed class Forwarder(IHttpForwarder yarp, Recorder recorder, HttpCacheStatistics statistics, HttpCacheOptions options)
{
    /// <summary>An application that caches its endpoints records the fetches that come by here itself.</summary>
    public Task PassAsync(HttpContext client, ServerFetcher fetcher)
    {
        // The fetch of such an application also does the compressing.
        if (client.Features.Get<FetchResponse>() is not null)
            return new Passage(yarp, fetcher, options, CompressionScope.None).RunAsync(client);
        var compresses = fetcher.CompressesPassing ? options.CompressionFor(options.BehaviorFor(fetcher.Key)) : CompressionScope.None;
        return recorder.OfOrigin(new Passage(yarp, fetcher, options, compresses).RunAsync)(client);
    }

    /// <param name="trace">Of the request that has started the fetch.</param>
    public async Task FetchAsync(OutgoingRequest request, ServerFetcher fetcher, ActivityContext trace)
    {
        var answer = request.Fetch!;
        using var call = recorder.Begin(HttpMethods.Get, fetcher.Key.Url, trace);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(answer.Abort.Token);
        silence.CancelAfter(options.OriginTimeout);
        try
        {
            using var response = await fetcher.SendAsync(request, silence.Token);
            (answer.Headers, answer.StatusCode) = (ReceivedHeaders.Of(response), (int)response.StatusCode);
            silence.CancelAfter(options.OriginTimeout);
            call.Answered(answer.StatusCode);
            await answer.StartAsync();
            await CopyAsync(await response.Content.ReadAsStreamAsync(silence.Token), answer, silence);
        }
        catch (Exception e) when (!answer.Abort.IsCancellationRequested)
        {
            call.Failed(e);
            fetcher.Report(HttpMethods.Get, e is OperationCanceledException ? null : e);
            if (answer.HasStarted)
                throw;
            (answer.IsOwnError, answer.Headers) = (true, new HeaderDictionary());
            answer.StatusCode = e is OperationCanceledException ? StatusCodes.Status504GatewayTimeout : StatusCodes.Status502BadGateway;
            var text = Encoding.UTF8.GetBytes(fetcher.Explain(e, answer) + "\n");
            call.Answered(answer.StatusCode);
            await answer.WriteAsync(text, answer.Abort.Token);
        }
    }

    private async Task CopyAsync(Stream body, FetchResponse answer, CancellationTokenSource silence)
    {
        var buffer = ArrayPool<byte>.Shared.Rent((int)Math.Clamp(answer.Headers.ContentLength ?? long.MaxValue, 1, Body.ChunkSize));
        try
        {
            for (int length; (length = await body.ReadAsync(buffer, silence.Token)) > 0;)
            {
                statistics.Received(length);
                silence.CancelAfter(options.OriginTimeout);
                await answer.PassOnAsync(buffer.AsMemory(0, length), silence.Token);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
