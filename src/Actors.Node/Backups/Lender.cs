using System.Buffers;
using System.Net;
using System.Text;
using Actors.Backups;
using Actors.Hosting.Http;
using Actors.Node.Commands;
using Actors.Replication.Operations;

namespace Actors.Node.Backups;

/// <summary>The other end of a <see cref="LentTarget"/>: fetches the requests of one run, and answers them.</summary>
/// <param name="node">The node of the run.</param>
/// <param name="run">The path of the run.</param>
/// <param name="target">Checks and carries out the requests.</param>
/// <param name="stop">Ends the lending.</param>
internal sealed class Lender(NodeClient node, string run, LendingRules target, CancellationToken stop)
{
    // One more than a node reads or writes at once. So a poll is always open, and the node notices at once when the command is killed.
    private const int Connections = 5;

    /// <summary>The tasks end only with a failure, or after the stop.</summary>
    public Task[] Start() => [.. Enumerable.Range(0, Connections).Select(_ => ServeAsync())];

    private async Task ServeAsync()
    {
        while (!stop.IsCancellationRequested)
        {
            using var request = await node.OpenAsync($"{run}/requests", url => new HttpRequestMessage(HttpMethod.Post, url));
            if (request.StatusCode is not HttpStatusCode.NoContent)
                await AnswerAsync(request);
        }
    }

    private async Task AnswerAsync(HttpResponseMessage request)
    {
        if (!request.Headers.TryGetValues(LentTarget.Header, out var lines)
            || lines.First().Split(' ') is not [var first, var verb, var third, ['/', .. var path]]
            || !long.TryParse(first, out var number) || !int.TryParse(third, out var maxBytes)
            || request.Content.Headers.ContentLength is not ({ } length and <= Manifest.MaxBytes))
        {
            throw (await Answer.OfAsync(request)).ToException();
        }

        var buffer = ArrayPool<byte>.Shared.Rent((int)length);
        var (content, body) = (buffer.AsMemory(0, (int)length), await request.Content.ReadAsStreamAsync(stop));
        for (var rest = content; rest.Length > 0;)
            rest = await node.NextAsync(body.ReadAsync(rest, stop)) is > 0 and var count ? rest[count..] : throw new EndOfStreamException();
        var reply = await CarryOutAsync(verb, path, maxBytes, content, request.Headers.Contains(LentTarget.SizesHeader));
        ArrayPool<byte>.Shared.Return(buffer);
        await node.RequireAsync(HttpMethod.Put, $"{run}/requests/{number}?result={reply.Result}", reply.ToContent);
    }

    private async Task<Reply> CarryOutAsync(string verb, string path, int maxBytes, ReadOnlyMemory<byte> content, bool withSizes)
    {
        try
        {
            switch (verb)
            {
                case "read":
                    return await target.ReadAsync(path, maxBytes, stop) is { } file ? new("done", file) : new("missing", []);
                case "list":
                    var lines = (await target.ListEntriesAsync(path, stop)).Select(each => withSizes ? LentTarget.LineOf(each) : each.Name);
                    return new("done", Encoding.UTF8.GetBytes(string.Join('\n', lines)));
                case "write":
                    await target.WriteAsync(path, content, stop);
                    return new("done", []);
                case "delete":
                    await target.DeleteAsync(path, stop);
                    return new("done", []);
                default:
                    throw new IOException($"the command does not know the request '{verb}': use the version of the node");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationFailedException)
        {
            return new("failed", [.. Encoding.UTF8.GetBytes(e.Message).Take(LentTarget.MaxFailureBytes)], e is TransientTargetException);
        }
    }

    private sealed record Reply(string Result, byte[] Body, bool IsTransient = false)
    {
        public ByteArrayContent ToContent() => IsTransient ? new(Body) { Headers = { { LentTarget.TransientHeader, "true" } } } : new(Body);
    }
}
