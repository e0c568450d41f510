using System.Diagnostics;

namespace Actors.HttpCache.Telemetry;

/// <summary>Times and traces one request to an origin.</summary>
internal readonly struct OriginCall(
    string method, string url, ActivityContext trace, HttpCacheStatistics statistics, HttpCacheEvents events) : IDisposable
{
    private static readonly ActivitySource Activities = new(HttpCacheStatistics.Name);

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly (string Method, string Url) _request = (method, url);
    private readonly Activity? _activity = Activities.StartActivity("HTTP cache fetch", ActivityKind.Client, trace)
        ?.SetTag("http.request.method", method);

    /// <summary>The headers of the response have arrived.</summary>
    public void Answered(int status)
    {
        var duration = Stopwatch.GetElapsedTime(_began);
        statistics.OriginAnswered(duration, status);
        _activity?.SetTag("http.response.status_code", status);
        events.OnOriginAnswered?.Invoke(new HttpCacheOriginResponse(_request.Method, _request.Url, status, duration));
    }

    public void Failed(Exception error) => _activity?.SetStatus(ActivityStatusCode.Error, error.Message);

    public void Dispose() => _activity?.Dispose();
}
