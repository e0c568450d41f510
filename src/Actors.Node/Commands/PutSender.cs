using System.Net;
using System.Text.Json;
using Actors.Hosting.Http;

namespace Actors.Node.Commands;

/// <summary>One attempt of a put.</summary>
/// <param name="Failure">Why it was not acknowledged. Null when it was.</param>
/// <param name="Wait">How long the node asks to wait before the next attempt.</param>
internal readonly record struct PutAttempt(CommandException? Failure, TimeSpan Wait = default);

/// <summary>Sends many puts in one request. After a node has not known that request, it sends each put on its own.</summary>
internal sealed class PutSender(ClientContext context) : IDisposable
{
    /// <summary>How many single puts are on their way at a time. Each needs a connection.</summary>
    private const int MaxSingles = 64;

    private readonly SemaphoreSlim _singles = new(MaxSingles);
    private volatile bool _sendsSingly;

    /// <summary>Sends each put once. The attempts have the order of the puts.</summary>
    public async Task<PutAttempt[]> TryAsync(IReadOnlyList<(byte[] Key, byte[] Value)> puts)
    {
        if (!_sendsSingly && await TryTogetherAsync(puts) is { } attempts)
            return attempts;
        _sendsSingly = true;
        return await Task.WhenAll(puts.Select(put => TrySinglyAsync(put.Key, put.Value)));
    }

    public void Dispose() => _singles.Dispose();

    private static PutAttempt Failed(Answer answer) => new(answer.ToException(), answer.RetryAfter);

    private static PutAttempt AttemptOf(PutOutcome outcome, Answer whole)
    {
        if (outcome.Status == (int)HttpStatusCode.NoContent)
            return default;
        var problem = whole with { Status = (HttpStatusCode)outcome.Status, Body = JsonOf(outcome) };
        return new PutAttempt(problem.ToException(), TimeSpan.FromSeconds(outcome.RetryAfter ?? 0));
    }

    private static byte[] JsonOf<T>(T document) => JsonSerializer.SerializeToUtf8Bytes(document, PutList.Json);

    /// <summary>Returns null when the node does not know the request.</summary>
    private async Task<PutAttempt[]?> TryTogetherAsync(IReadOnlyList<(byte[] Key, byte[] Value)> puts)
    {
        var body = JsonOf(new PutList([.. puts.Select(put => new PutEntry { KeyBase64 = put.Key, ValueBase64 = put.Value })]));
        try
        {
            var answer = await SendAsync(HttpMethod.Post, PutsEndpoint.Path, body, "application/json");
            if (!answer.IsOk && answer.Code != PutsEndpoint.FailedCode)
                return answer.Code == "no-such-path" ? null : ForAll(Failed(answer));
            return answer.As<PutOutcomes>() is { Outcomes: var outcomes } && outcomes.Count == puts.Count && !outcomes.Contains(null)
                ? [.. outcomes.Select(outcome => AttemptOf(outcome, answer))]
                : ForAll(Failed(answer));
        }
        catch (CommandException e)
        {
            return ForAll(new PutAttempt(e));
        }

        PutAttempt[] ForAll(PutAttempt attempt) => [.. Enumerable.Repeat(attempt, puts.Count)];
    }

    private async Task<PutAttempt> TrySinglyAsync(byte[] key, byte[] value)
    {
        await _singles.WaitAsync();
        try
        {
            var answer = await SendAsync(HttpMethod.Put, $"/keys/{RequestTarget.Encode(key)}", value, "application/octet-stream");
            return answer.IsOk ? default : Failed(answer);
        }
        catch (CommandException e)
        {
            return new PutAttempt(e);
        }
        finally
        {
            _singles.Release();
        }
    }

    private Task<Answer> SendAsync(HttpMethod method, string path, byte[] body, string type) => context.Client.SendAsync(
        context.Path + path,
        url => new HttpRequestMessage(method, url) { Content = new ByteArrayContent(body) { Headers = { ContentType = new(type) } } });
}
