using Actors.HttpCache.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Actors.HttpCache.Fetching;

/// <summary>The response of a request that the cache makes for itself. Its bytes go into a <see cref="Body"/>.</summary>
/// <param name="begun">Called once, when status and headers are final. It returns the coding in which the body is to be stored; null for that of the origin.</param>
internal sealed class FetchResponse(Body body, CancellationTokenSource abort, Func<FetchResponse, string?> begun)
    : HttpResponseFeature, IDisposable
{
    private readonly Stack<(Func<object, Task> Callback, object State)> _starting = new();
    private readonly Stack<(Func<object, Task> Callback, object State)> _completed = new();
    private bool _hasStarted;
    private BodyEncoder? _encoder;

    public override bool HasStarted => _hasStarted;

    /// <summary>Ends the fetch.</summary>
    public CancellationTokenSource Abort => abort;

    /// <summary>The origin has given no proper answer, and this response says so.</summary>
    public bool IsOwnError { get; set; }

    /// <summary>An endpoint has answered a user whom it knows, perhaps without a header: by a certificate or by the connection.</summary>
    public bool IsForKnownUser { get; set; }

    /// <summary>The endpoint has <see cref="AllowSharedCacheAttribute"/>.</summary>
    public bool AllowsSharing { get; set; }

    /// <summary>Another cache nearby keeps the response. The clients that wait get it, and it is not stored.</summary>
    public bool IsKeptElsewhere { get; set; }

    /// <summary>Bytes of the body, as the origin sent them.</summary>
    private long Received { get; set; }

    public override void OnStarting(Func<object, Task> callback, object state) => _starting.Push((callback, state));

    public override void OnCompleted(Func<object, Task> callback, object state) => _completed.Push((callback, state));

    /// <summary>Aborts the fetch when the server that sends it is lost.</summary>
    public void EndsWith(CancellationToken loss) => OnCompleted(
        static registration => Task.FromResult(((CancellationTokenRegistration)registration).Unregister()), loss.Register(abort.Cancel));

    public async Task StartAsync()
    {
        if (_hasStarted)
            return;
        while (_starting.TryPop(out var next))
            await next.Callback(next.State);
        _hasStarted = true;
        if (begun(this) is { } coding)
            _encoder = new BodyEncoder(coding, body.IsKept, Headers.ContentLength, body.AppendAsync);
    }

    /// <summary>The application has written everything.</summary>
    /// <exception cref="IOException">It wrote more or less than it had announced.</exception>
    public async Task EndAsync()
    {
        await StartAsync();
        if (Headers.ContentLength is { } length && length != Received && StatusCode != StatusCodes.Status304NotModified)
            throw new IOException($"The origin sent {Received} bytes and had announced {length}.");
        if (_encoder is not null)
            await _encoder.EndAsync(abort.Token);
    }

    public async Task RunCompletedAsync()
    {
        while (_completed.TryPop(out var next))
            await next.Callback(next.State);
    }

    public void Dispose() => _encoder?.Dispose();

    /// <summary>What the application writes to.</summary>
    public IHttpResponseBodyFeature CreateBody() => new StreamResponseBodyFeature(new BodyStream(WriteAsync, FlushAsync));

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await StartAsync();
        Received += bytes.Length;
        await (_encoder?.WriteAsync(bytes, cancellation) ?? body.AppendAsync(bytes, cancellation));
    }

    /// <summary>Writes a piece from another server. Only that of a stored file with a length may wait in the encoder.</summary>
    public async ValueTask PassOnAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await WriteAsync(bytes, cancellation);
        if (_encoder is not null && (!body.IsKept || Headers.ContentLength is null))
            await _encoder.FlushAsync(cancellation);
    }

    private async Task FlushAsync()
    {
        await StartAsync();
        if (_encoder is not null)
            await _encoder.FlushAsync(abort.Token);
    }
}
