using System.Globalization;
using System.Text;
using System.Text.Json;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>/v1/groups/{group}/keys/{key}</c>: the body is the value's raw bytes, and the entity tag is its revision.</summary>
internal static class KeysEndpoints
{
    public const int MaxTokenBytes = 128;
    public const string ExpiresHeader = "Actors-Expires";

    /// <summary>
    /// The longest JSON document of a compare-and-set. It has two values, and escapes can make each byte six characters long.
    /// </summary>
    private const int MaxCasDocumentBytes = 1024 + 6 * KeyValueLimits.MaxValueBytes;

    public static async Task GetAsync(HttpContext context, KeyValueClient group)
    {
        var query = new Query(context, "read", "at-least", "max-age-ms", "expiry");
        var (mode, conditions) = (ReadModeOf(query), new Conditions(context.Request));
        var (atLeast, maxAge) = (query.Number("at-least", 0, long.MaxValue, 0), TimeSpan.FromMilliseconds(query.Number("max-age-ms", 0, int.MaxValue, 0)));
        var withExpiry = query.OneOf("expiry", "false", "true") == "true";
        if (withExpiry && (query.Has("at-least") || query.Has("max-age-ms")))
            throw new ProblemException(Problem.BadParameter("expiry", "cannot go with at-least or max-age-ms"));
        var result = withExpiry ? await group.TryGetWithExpiryAsync(KeyOf(context), mode)
            : mode is ReadMode.Stale or ReadMode.Near || atLeast > 0
            ? await group.TryGetRecentAsync(KeyOf(context), mode, atLeast, query.Has("max-age-ms") ? maxAge : null)
            : await group.TryGetAsync(KeyOf(context), mode);
        Describe(context.Response, result, mode);
        ThrowUnlessOk(result);
        if (!result.Found)
            throw new ProblemException(Problem.NoSuchKey());
        Tag(context.Response, result.Revision);
        if (result.ExpiresAt is { } due)
            context.Response.Headers[ExpiresHeader] = due.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        conditions.RequireMatch(result.Revision);
        if (conditions.IsKnown(result.Revision))
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = result.Value.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(result.Value, context.RequestAborted);
    }

    public static async Task PutAsync(HttpContext context, KeyValueClient group)
    {
        var timeToLive = TimeToLiveOf(new Query(context, "ttl-ms"));
        var (key, conditions, token) = (KeyOf(context), new Conditions(context.Request), TokenOf(context.Request));
        var value = await RequestBody.ReadAsync(context.Request, KeyValueLimits.MaxValueBytes, "value");
        var condition = await PreconditionAsync(context.Response, group, key, conditions, token);
        Answer(context.Response, timeToLive is { } time
            ? await group.TryPutExpiringAsync(key, value, time, condition, token)
            : await group.TryPutAsync(key, value, condition, token));
    }

    public static async Task DeleteAsync(HttpContext context, KeyValueClient group)
    {
        _ = new Query(context);
        var (key, conditions, token) = (KeyOf(context), new Conditions(context.Request), TokenOf(context.Request));
        var result = await group.TryDeleteAsync(key, await PreconditionAsync(context.Response, group, key, conditions, token), token);
        Answer(context.Response, result);
        if (!result.Changed)
            throw new ProblemException(Problem.NoSuchKey());
    }

    /// <summary><c>?op=incr&amp;by=1</c>, <c>?op=cas</c>, <c>?op=expire&amp;ttl-ms=</c> and <c>?op=persist</c>.</summary>
    public static Task PostAsync(HttpContext context, KeyValueClient group)
    {
        var query = new Query(context, "op", "by", "ttl-ms");
        var operation = query.Required("op", "incr, cas, expire or persist");
        if (query.Has("ttl-ms") != (operation == "expire"))
            throw new ProblemException(Problem.BadParameter("ttl-ms", "must be given with op=expire, and with no other operation"));
        return operation switch
        {
            "incr" => IncrementAsync(context, group, query.Number("by", long.MinValue, long.MaxValue, 1)),
            "cas" => CompareAndSetAsync(context, group),
            "expire" or "persist" => ExpireAsync(context, group, TimeToLiveOf(query)),
            _ => throw new ProblemException(Problem.BadParameter("op", "must be incr, cas, expire or persist")),
        };
    }

    private static TimeSpan? TimeToLiveOf(Query query) =>
        query.Has("ttl-ms") ? TimeSpan.FromMilliseconds(query.Number("ttl-ms", 1, KeyValueLimits.MaxTimeToLiveMs, 0)) : null;

    private static async Task ExpireAsync(HttpContext context, KeyValueClient group, TimeSpan? timeToLive)
    {
        RefuseConditions(context.Request);
        var result = await group.TryCommitAsync(new KeyValueTransaction().Expire(KeyOf(context), timeToLive), TokenOf(context.Request));
        Describe(context.Response, result);
        ThrowUnlessOk(result);
        context.Response.StatusCode = result.Changes > 0 ? StatusCodes.Status204NoContent : throw new ProblemException(Problem.NoSuchKey());
    }

    private static async Task IncrementAsync(HttpContext context, KeyValueClient group, long by)
    {
        RefuseConditions(context.Request);
        var result = await group.TryIncrementAsync(KeyOf(context), by, TokenOf(context.Request));
        Describe(context.Response, result);
        ThrowUnlessOk(result);
        Tag(context.Response, result.Revision);
        context.Response.ContentType = "text/plain";
        await context.Response.WriteAsync(result.Number.ToString(CultureInfo.InvariantCulture), context.RequestAborted);
    }

    private static async Task CompareAndSetAsync(HttpContext context, KeyValueClient group)
    {
        RefuseConditions(context.Request);
        var (key, token) = (KeyOf(context), TokenOf(context.Request));
        var body = await RequestBody.ReadAsync(context.Request, MaxCasDocumentBytes, "body");
        var (expected, value) = ParseCas(body);
        Answer(context.Response, await group.TryCompareAndSetAsync(key, expected, value, token));
    }

    private static (byte[] Expected, byte[] Value) ParseCas(ReadOnlyMemory<byte> body)
    {
        try
        {
            using var json = JsonDocument.Parse(body);
            return (json.RootElement.ReadBytes("expected"), json.RootElement.ReadBytes("value"));
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            throw new ProblemException(Problem.BadParameter("body", $"must be {{\"expected\": \"...\", \"value\": \"...\"}}, each as text or as \"expectedBase64\", \"valueBase64\": {e.Message}"));
        }
    }

    private static void Answer(HttpResponse response, WriteResult result)
    {
        Describe(response, result);
        ThrowUnlessOk(result);
        Tag(response, result.Revision);
        if (result.ConditionFailed)
            throw new ProblemException(Problem.ConditionFailed(result.Revision) with { PresentValue = result.PresentValue });
        response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>The read mode of a request: <c>read=linearizable</c> (the default), <c>barrier</c>, <c>stale</c> or <c>near</c>.</summary>
    internal static ReadMode ReadModeOf(Query query) => query.OneOf("read", "linearizable", "barrier", "stale", "near") switch
    {
        "near" => ReadMode.Near,
        "stale" => ReadMode.Stale,
        "barrier" => ReadMode.Barrier,
        _ => ReadMode.Linearizable,
    };

    /// <summary>Adds headers with the index of the answer and, for a stale read, its age.</summary>
    internal static void Describe(HttpResponse response, KeyValueResult result, ReadMode? read = null)
    {
        if (result.Index > 0)
            response.Headers["Actors-Index"] = result.Index.ToString(CultureInfo.InvariantCulture);
        if (read is not null && (read is ReadMode.Stale or ReadMode.Near || result.IsLossy) && result.Outcome is Outcome.Ok)
            response.Headers["Actors-Age-Ms"] = ((long)Math.Ceiling(result.Age.TotalMilliseconds)).ToString(CultureInfo.InvariantCulture);
    }

    internal static void ThrowUnlessOk(KeyValueResult result)
    {
        if (result.Outcome is not Outcome.Ok)
            throw new ProblemException(Problem.Of(result.Outcome, result.Error, result.RetryAfter));
    }

    private static void Tag(HttpResponse response, long revision)
    {
        if (revision > 0)
            response.Headers.ETag = Conditions.TagOf(revision);
    }

    private static byte[] KeyOf(HttpContext context)
    {
        var key = RequestTarget.Key(context);
        return KeyProblem(key) is { } problem ? throw new ProblemException(problem) : key;
    }

    /// <summary>The refusal of a key that no path can name. Null for any other key.</summary>
    internal static Problem? KeyProblem(byte[] key) =>
        key.Length == 0 ? Problem.BadParameter("key", $"must be 1 to {KeyValueLimits.MaxKeyBytes} bytes, is empty")
        : key.Contains((byte)0) ? Problem.BadParameter("key", "must not contain the byte 0")
        : null;

    /// <summary>Reads the idempotency token. An empty one is refused: it would mean no token, but the client wanted protection.</summary>
    public static byte[] TokenOf(HttpRequest request)
    {
        var header = request.Headers["Idempotency-Key"];
        if (header.Count == 0)
            return [];
        var token = Encoding.UTF8.GetBytes(header.ToString());
        return TokenProblem(token, "Idempotency-Key") is { } problem ? throw new ProblemException(problem) : token;
    }

    /// <summary>The refusal of an idempotency token with a wrong length. Null for a right one, and for none.</summary>
    internal static Problem? TokenProblem(byte[]? token, string name) => token?.Length switch
    {
        0 => Problem.BadParameter(name, $"must be 1 to {MaxTokenBytes} bytes, is empty"),
        > MaxTokenBytes => Problem.TooLarge($"{name} of {token.Length} bytes is over the limit of {MaxTokenBytes} bytes"),
        _ => null,
    };

    /// <summary>
    /// The condition that the group checks while it applies a write. The group can check only one. If there are several, this method compares them with the
    /// present revision, and the write then requires that revision.
    /// </summary>
    private static async Task<Precondition> PreconditionAsync(HttpResponse response, KeyValueClient group, byte[] key, Conditions conditions, byte[] token)
    {
        if (conditions.Single is { } single)
            return single;
        // A repeated request could require another revision. It would then be another command with the same token.
        if (conditions.HasMatch && token.Length > 0)
            throw new ProblemException(Problem.BadParameter("If-Match", "must be a single revision, such as \"42\", when there is an Idempotency-Key"));
        var present = await group.TryGetAsync(key);
        ThrowUnlessOk(present);
        Describe(response, present);
        Tag(response, present.Revision);
        conditions.RequireMatch(present.Revision);
        if (conditions.IsKnown(present.Revision))
            throw new ProblemException(Problem.ConditionFailed(present.Revision));
        // A revision never comes back, so a revision that If-None-Match names stays in the past.
        return conditions.HasMatch ? Precondition.IfRevision(present.Revision) : Precondition.None;
    }

    internal static void RefuseConditions(HttpRequest request)
    {
        foreach (var header in (string[])["If-Match", "If-None-Match"])
        {
            if (request.Headers.ContainsKey(header))
                throw new ProblemException(Problem.BadParameter(header, "is for PUT and DELETE: this operation has a condition of its own or none"));
        }
    }
}
