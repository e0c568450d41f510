using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using Actors.HttpCache.Hits;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Actors.HttpCache.Telemetry;

/// <param name="IsJson">False for the combined format.</param>
internal sealed record AccessLogSettings(string File, bool IsJson);

/// <summary>Writes a line for each request of a viewer, if the settings name a file.</summary>
internal sealed class AccessLog : IDisposable
{
    private readonly LogFile? _file;
    private readonly bool _isJson;
    private readonly TimeProvider _time;
    private Stamp _stamp = new(0, []);

    public AccessLog(HttpCacheOptions options, ILoggerFactory loggers, IMeterFactory meters)
    {
        _time = options.TimeProvider;
        if (options.AccessLog is not { } settings)
            return;
        (_file, _isJson) = (new LogFile(settings.File, loggers.CreateLogger(HttpCacheStatistics.Name)), settings.IsJson);
        meters.Create(HttpCacheStatistics.Name)
            .CreateObservableCounter("http_cache.access_log.dropped", () => _file.Dropped, "{line}", "Lines that the access log has lost");
    }

    public static byte[] TextOf(IPAddress? address) =>
        BytesOf((address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.ToString());

    /// <summary>Logs each request when its answer has ended.</summary>
    public RequestDelegate Around(RequestDelegate serve) => _file is null ? serve : context => ServeAsync(context, serve);

    /// <summary>Logs a hit that the server has not seen.</summary>
    public void Hit(in PlainRequest request, ReadOnlySpan<byte> address, int status, long bytes, TimeSpan duration)
    {
        if (_file is null)
            return;
        Write(new AccessLine
        {
            Address = address,
            Host = request.Host,
            Method = "GET"u8,
            Target = request.Target,
            Protocol = "HTTP/1.1"u8,
            Referer = request.Referer,
            Agent = request.Agent,
            Status = status,
            Bytes = bytes,
            Duration = duration,
            Result = HttpCacheResult.Hit,
        });
    }

    public void Dispose() => _file?.Dispose();

    private static byte[] BytesOf(string? text) => string.IsNullOrEmpty(text) ? [] : Encoding.Latin1.GetBytes(text);

    private async Task ServeAsync(HttpContext context, RequestDelegate serve)
    {
        // The edge changes the request on its way to the origin.
        var (request, response) = (context.Features.GetRequiredFeature<IHttpRequestFeature>(), context.Response);
        var (method, target, referer, agent) = (request.Method, request.RawTarget, request.Headers.Referer, request.Headers.UserAgent);
        var (began, bytes) = (Stopwatch.GetTimestamp(), 0L);
        int? failure = null;
        Recorder.Count(context, count => bytes += count);
        try
        {
            await serve(context);
        }
        catch (Exception e) when (!response.HasStarted)
        {
            failure = (e as BadHttpRequestException)?.StatusCode ?? StatusCodes.Status500InternalServerError;
            throw;
        }
        finally
        {
            var hasLeft = !response.HasStarted && context.RequestAborted.IsCancellationRequested;
            Write(new AccessLine
            {
                Address = TextOf(context.Connection.RemoteIpAddress),
                Host = BytesOf(request.Headers.Host),
                Method = BytesOf(method),
                Target = BytesOf(target),
                Protocol = BytesOf(request.Protocol),
                Referer = BytesOf(referer),
                Agent = BytesOf(agent),
                Status = hasLeft ? StatusCodes.Status499ClientClosedRequest : failure ?? response.StatusCode,
                Bytes = HttpMethods.IsHead(method) ? 0 : bytes,
                Duration = Stopwatch.GetElapsedTime(began),
                Result = Recorder.ResultOf(response.Headers["Cache-Status"].ToString()),
            });
        }
    }

    [SkipLocalsInit]
    private void Write(in AccessLine line)
    {
        var (now, stamp) = (_time.GetUtcNow(), _stamp);
        if (stamp.Second != now.ToUnixTimeSeconds())
        {
            var text = now.ToString(_isJson ? "yyyy-MM-dd'T'HH:mm:ss'Z'" : "dd/MMM/yyyy:HH:mm:ss '+0000'", CultureInfo.InvariantCulture);
            _stamp = stamp = new Stamp(now.ToUnixTimeSeconds(), BytesOf(text));
        }

        Span<byte> bytes = stackalloc byte[AccessLine.MaxLength];
        _file!.Add(bytes[..(_isJson ? line.WriteJson(bytes, stamp.Text) : line.WriteCombined(bytes, stamp.Text))]);
    }

    private sealed record Stamp(long Second, byte[] Text);
}
