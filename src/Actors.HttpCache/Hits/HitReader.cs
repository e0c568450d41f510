using System.Buffers;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using Actors.HttpCache.Storage;
using Actors.HttpCache.Telemetry;
using Microsoft.AspNetCore.Connections;

namespace Actors.HttpCache.Hits;

/// <summary>Stands between a connection and the server, and answers plain hits itself. The server sees only the requests that are left.</summary>
/// <remarks>
/// The server asks for more data when its last response is written. Until then, and for the rest of a connection whose requests have bodies, this
/// reader only passes on what arrives.
/// </remarks>
/// <param name="connection">Is aborted if the client stops reading.</param>
/// <param name="scheme">Such as <c>http://</c>.</param>
/// <param name="patience">The server must see a request at least this often, or it takes the connection for idle.</param>
internal sealed class HitReader(ConnectionContext connection, HitWriter hits, AccessLog log, string scheme, TimeSpan patience) : PipeReader
{
    /// <summary>For a client to read what fills the buffers of its connection.</summary>
    private static readonly TimeSpan ReadLimit = TimeSpan.FromMinutes(2);

    private readonly PipeReader _input = connection.Transport.Input;
    private readonly PipeWriter _output = connection.Transport.Output;
    private readonly IPAddress? _client = (connection.RemoteEndPoint as IPEndPoint)?.Address;
    private readonly byte[] _address = AccessLog.TextOf((connection.RemoteEndPoint as IPEndPoint)?.Address);
    private ReadOnlySequence<byte> _shown;
    private long _shownAt = Environment.TickCount64;
    private int _length;
    private bool _isServers;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _isServers ? _input.ReadAsync(cancellationToken) : ServeAsync(cancellationToken);

    public override bool TryRead(out ReadResult result)
    {
        _isServers = true;
        return _input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        // After exactly one request, the next one may be a hit again.
        _isServers = _isServers || _shown.Slice(0, consumed).Length != _length;
        _shown = default;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private async ValueTask<ReadResult> ServeAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var result = await _input.ReadAsync(cancellationToken);
            if (result.IsCompleted || result.IsCanceled || !result.Buffer.IsSingleSegment)
                return ForServer(result, 0);
            var isServersTurn = Environment.TickCount64 - _shownAt > patience.TotalMilliseconds;
            var served = Serve(result.Buffer.FirstSpan, isServersTurn, out var next, out var large, out var route);
            if (served == 0)
                return ForServer(result, next);
            var request = large is null ? [] : result.Buffer.Slice(served - next, next).ToArray();
            _input.AdvanceTo(result.Buffer.GetPosition(served));
            await FlushAsync(_output.FlushAsync(cancellationToken));
            if (large is not null)
                await SendAsync(request, large, route, cancellationToken);
        }
    }

    /// <summary>Answers the requests at the beginning of the data, as far as they are hits.</summary>
    /// <param name="isServersTurn">Leaves the first one to the server.</param>
    /// <param name="next">The length of the last request that was read; 0 if it is unknown.</param>
    /// <param name="large">The response to that request, if its body is still to be sent.</param>
    /// <returns>The length of the requests that were answered.</returns>
    private int Serve(ReadOnlySpan<byte> data, bool isServersTurn, out int next, out StoredResponse? large, out IHitRoute? route)
    {
        var served = 0;
        (large, route) = (null, null);
        while (PlainRequest.TryRead(data[served..], out var request))
        {
            next = request.Length;
            if (isServersTurn || !hits.TryWrite(request, scheme, _client, _output, out var hit, out route))
                return served;
            served += next;
            if (hit.Body.Length >= Body.ChunkSize)
            {
                large = hit;
                return served;
            }

            log.Hit(request, _address, hit.Status, hit.Body.Length, TimeSpan.Zero);
        }

        next = 0;
        return served;
    }

    private async ValueTask SendAsync(byte[] request, StoredResponse hit, IHitRoute? route, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        using var reader = hit.Body.Open(0);
        try
        {
            while (await reader.ReadAsync(cancellationToken) is { IsEmpty: false } bytes)
            {
                hits.CountSent(route, bytes.Length);
                if (!await FlushAsync(_output.WriteAsync(bytes, cancellationToken)))
                    return;
            }
        }
        finally
        {
            if (PlainRequest.TryRead(request, out var plain))
                log.Hit(plain, _address, hit.Status, reader.Position, Stopwatch.GetElapsedTime(began));
        }
    }

    /// <returns>False if the client is gone.</returns>
    private async ValueTask<bool> FlushAsync(ValueTask<FlushResult> flush)
    {
        if (flush.IsCompletedSuccessfully)
            return !flush.Result.IsCompleted;
        try
        {
            return !(await flush.AsTask().WaitAsync(ReadLimit)).IsCompleted;
        }
        catch (TimeoutException)
        {
            connection.Abort(new ConnectionAbortedException("The client does not read its responses."));
            return false;
        }
    }

    /// <param name="length">Of the first request, if it is known to have no body.</param>
    private ReadResult ForServer(ReadResult result, int length)
    {
        (_shown, _length, _shownAt) = (result.Buffer, length, Environment.TickCount64);
        _isServers = length == 0;
        return result;
    }
}
