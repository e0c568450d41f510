using System.IO.Pipelines;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.Hosting.Http;

/// <summary>
/// Accepts health checks without a <c>Host</c> header. Some load balancers send them as HTTP/1.1, and the server would refuse them. So this
/// reader changes the request to HTTP/1.0, which needs no such header.
/// </summary>
internal sealed partial class HostlessHealthChecks : PipeReader
{
    private readonly PipeReader _connection;
    private bool _hasBegun;

    private HostlessHealthChecks(PipeReader connection) => _connection = connection;

    /// <summary>
    /// Adds this to <paramref name="listen"/>. Such a check is the first and only request of its connection, because an HTTP/1.0 answer
    /// ends it.
    /// </summary>
    public static void Serve(ListenOptions listen) => listen.Use((connection, next) =>
    {
        connection.Transport = new Duplex(new HostlessHealthChecks(connection.Transport.Input), connection.Transport.Output);
        return next(connection);
    });

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => _hasBegun ? _connection.ReadAsync(cancellationToken) : BeginAsync(cancellationToken);

    public override bool TryRead(out ReadResult result) => _connection.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => _connection.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _connection.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _connection.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _connection.Complete(exception);

    private async ValueTask<ReadResult> BeginAsync(CancellationToken cancellationToken)
    {
        var result = await _connection.ReadAsync(cancellationToken);
        _hasBegun = true;
        var first = result.Buffer.First;
        if (Check().Match(Encoding.Latin1.GetString(first.Span)) is { Success: true } check)
            MemoryMarshal.AsMemory(first).Span[check.Groups["minor"].Index] = (byte)'0';
        return result;
    }

    /// <summary>A whole request for <c>/healthz</c> in which no line begins with <c>Host:</c>.</summary>
    [GeneratedRegex(@"\A(GET|HEAD) /healthz/\S+ HTTP/1\.(?<minor>1)\r\n((?!Host:)[^\n]+\n)*\r\n\z", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex Check();

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
