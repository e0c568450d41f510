using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Actors.Backups;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>A target on a client's machine. The client fetches each request by long polling, and sends the answer.</summary>
/// <param name="name">The client's label.</param>
/// <param name="ended">Fails all requests.</param>
internal sealed class LentTarget(string name, CancellationToken ended) : IBackupTarget
{
    /// <summary>Describes a request: <c>NUMBER VERB MAX-BYTES /PATH</c>.</summary>
    public const string Header = "Actors-File-Request";

    /// <summary>On a request for a listing: the node also reads the lines of <see cref="LineOf"/>.</summary>
    public const string SizesHeader = "Actors-File-Sizes";

    /// <summary>On a failure: the node may try again.</summary>
    public const string TransientHeader = "Actors-File-Transient";

    public const int MaxFailureBytes = 4096;

    public static readonly TimeSpan PollLimit = TimeSpan.FromSeconds(1);

    private readonly Channel<Request> _unfetched = Channel.CreateUnbounded<Request>();
    private readonly ConcurrentDictionary<string, Request> _unanswered = new();
    private long _count;

    public string Name => name;

    public static string LineOf(TargetEntry entry) =>
        string.Create(CultureInfo.InvariantCulture, $"{entry.Name}\t{entry.Bytes}{(entry.IsReadable ? "" : "\tunreadable")}");

    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        AskAsync("write", path, 0, content, cancellation);

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
        AskAsync("read", path, maxBytes, default, cancellation);

    public async Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
        [.. (await ListEntriesAsync(folder, cancellation)).Select(entry => entry.Name)];

    public async Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation)
    {
        var listing = Encoding.UTF8.GetString((await AskAsync("list", folder, Manifest.MaxBytes, default, cancellation))!);
        return Array.ConvertAll(listing.Split('\n', StringSplitOptions.RemoveEmptyEntries), EntryOf);
    }

    public Task DeleteAsync(string path, CancellationToken cancellation) => AskAsync("delete", path, 0, default, cancellation);

    /// <summary>Answers with the next request, or with status 204 when none comes soon.</summary>
    public async Task SendRequestAsync(HttpContext context)
    {
        var response = context.Response;
        if (await NextAsync() is not { Answer.Task.IsCompleted: false } request)
        {
            response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        response.Headers[Header] = $"{request.Number} {request.Verb} {request.MaxBytes} /{request.Path}";
        if (request.Verb is "list")
            response.Headers[SizesHeader] = "true";
        (response.ContentType, response.ContentLength) = (ApiContent.Bytes.MediaType, request.Content.Length);
        await response.StartAsync(context.RequestAborted);
        response.BodyWriter.Write(request.Content.Span);
        if (request.Answer.Task.IsCompleted)
            context.Abort();        // the caller has given up, and may have changed the content while it was copied
        else
            await response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    /// <summary>Takes the client's answer. An answer that nobody waits for is ignored.</summary>
    public async Task TakeAnswerAsync(HttpContext context)
    {
        var result = new Query(context, "result").OneOf("result", "done", "missing", "failed");
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        if (!_unanswered.TryGetValue((string)context.Request.RouteValues["request"]!, out var request))
            return;
        if (result is "missing" && request.Verb is not "read")
            throw new ProblemException(Problem.BadParameter("result", "must be done or failed, because the request is no read"));
        var limit = result is "failed" ? MaxFailureBytes : request.MaxBytes;
        if (context.Request.ContentLength is not { } length || length > limit)
            throw new ProblemException(Problem.BadParameter("Content-Length", $"must be a whole number from 0 to {limit}"));
        var body = GC.AllocateUninitializedArray<byte>((int)length);
        await context.Request.Body.ReadExactlyAsync(body, context.RequestAborted);
        if (result is "failed")
            request.Answer.TrySetException(FailureOf(context.Request, Encoding.UTF8.GetString(body)));
        else
            request.Answer.TrySetResult(result is "done" ? body : null);
    }

    private static TargetEntry EntryOf(string line)
    {
        var fields = line.Split('\t');
        var hasSize = long.TryParse(fields.ElementAtOrDefault(1), NumberStyles.None, CultureInfo.InvariantCulture, out var bytes);
        return new TargetEntry(fields[0], hasSize ? bytes : null, IsReadable: fields is not [_, _, "unreadable", ..]);
    }

    private static IOException FailureOf(HttpRequest answer, string reason) =>
        answer.Headers[TransientHeader] == "true" ? new TransientTargetException(reason) : new IOException(reason);

    private async Task<Request?> NextAsync()
    {
        using var limit = new CancellationTokenSource(PollLimit);
        try
        {
            return await _unfetched.Reader.ReadAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<byte[]?> AskAsync(string verb, string path, int maxBytes, ReadOnlyMemory<byte> content, CancellationToken stop)
    {
        var request = new Request(Interlocked.Increment(ref _count).ToString(CultureInfo.InvariantCulture), verb, path, maxBytes, content);
        using var cancel = stop.Register(() => request.Answer.TrySetCanceled(stop));
        using var end = ended.Register(() => request.Answer.TrySetException(new IOException("the run has ended")));
        _unanswered[request.Number] = request;
        _unfetched.Writer.TryWrite(request);
        try
        {
            return await request.Answer.Task;
        }
        finally
        {
            _unanswered.TryRemove(request.Number, out _);
        }
    }

    private sealed record Request(string Number, string Verb, string Path, int MaxBytes, ReadOnlyMemory<byte> Content)
    {
        public TaskCompletionSource<byte[]?> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
