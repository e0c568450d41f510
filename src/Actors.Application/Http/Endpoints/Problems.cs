using System.Diagnostics.Metrics;
using System.Text.Json;
using Actors.Replication;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Actors.Hosting.Http;

/// <summary>Whether a failed write was applied.</summary>
internal enum WriteFate
{
    NotApplied,
    Unknown,
}

/// <summary>An error answer. <c>docs/reference/http-api.md</c> lists all of them.</summary>
/// <param name="Status">The HTTP status code.</param>
/// <param name="Code">A stable name for programs. The document's <c>type</c> ends with it.</param>
/// <param name="Detail">One line for a person: what is wrong and what would be right.</param>
internal sealed record Problem(int Status, string Code, string Detail)
{
    public const string NotAppliedWord = "not-applied";

    private static readonly Counter<long> Count = new Meter("Actors").CreateCounter<long>("actors.http.problems", "{request}", "Requests that were refused or failed, by code");

    // The same list as in docs/reference/http-api.md.
    private static readonly string[] Codes =
    [
        "bad-parameter", "bad-request", "no-token", "foreign-origin", "foreign-host", "key-not-found", "group-not-found", "keyspace-not-found", "node-not-found", "no-such-path", "method-not-allowed", "refused", "not-transferred", "not-joined", "not-removed",
        "not-serving", "needed", "lease-held", "lease-lost", "lease-not-found",
        "not-replaced",
        "not-accepted", "not-purged", "not-a-member", "group-exists", "compacted", "condition-failed", "bad-backup", "too-large", "token-reused", "overloaded", "internal-error", "unavailable", "session-expired", "not-live", "not-ready",
        "no-answer", "not-implemented", "not-changed", "forbidden", "not-key-value", "record-not-found", "keyspace-exists", "run-not-found",
        "projection-not-found", "disk-full", "not-typed", "may-be-undone", "region-not-found", "puts-failed",
    ];

    /// <summary>Whether the write was applied. Only in answers to writes of keys.</summary>
    public WriteFate Write { get; init; } = WriteFate.NotApplied;

    /// <summary>The parameter, header or part of the path that is wrong.</summary>
    public string? Parameter { get; init; }

    /// <summary>The present value, when a compare-and-set expected another one.</summary>
    public ReadOnlyMemory<byte>? PresentValue { get; init; }

    /// <summary>How each put of a request ended, when one of them has failed.</summary>
    public IReadOnlyList<PutOutcome>? Outcomes { get; init; }

    /// <summary>How many seconds a client should wait before it tries again.</summary>
    public int? RetryAfter { get; init; }

    /// <summary>The member <c>type</c> of the document.</summary>
    public string Type => "urn:actors:problem:" + Code;

    /// <summary>The member <c>write</c> of the document.</summary>
    public string WriteWord => Write is WriteFate.Unknown ? "unknown" : NotAppliedWord;

    public static Problem BadParameter(string parameter, string rule) => new(400, "bad-parameter", $"{parameter} {rule}") { Parameter = parameter };

    public static Problem TooLarge(string detail) => new(413, "too-large", detail);

    public static Problem NoSuchGroup(string detail) => new(404, "group-not-found", detail);

    public static Problem NoSuchPath(HttpContext context) => new(404, "no-such-path", $"there is nothing at {context.Request.Path}");

    public static Problem NoSuchKey() => new(404, "key-not-found", "there is no such key");

    /// <summary>A condition failed. The key has the revision <paramref name="present"/>, or 0 when it does not exist.</summary>
    public static Problem ConditionFailed(long present, string hint = "") => new(412, "condition-failed", (present == 0 ? "there is no such key" : $"the key is at revision {present}") + hint);

    /// <summary>The answer to a request that ended with <paramref name="outcome"/>, which is not Ok.</summary>
    public static Problem Of(Outcome outcome, string error, TimeSpan retryAfter = default) => outcome switch
    {
        Outcome.Failed => new Problem(409, "refused", error),
        _ when SpaceRule.IsRefusal(outcome, error) => new Problem(507, "disk-full", error),
        Outcome.Overloaded => new Problem(429, "overloaded", error) { RetryAfter = Math.Max(1, (int)Math.Ceiling(retryAfter.TotalSeconds)) },
        Outcome.Unavailable or Outcome.Elsewhere => new Problem(503, "unavailable", error) { RetryAfter = 1 },
        // A status of 5xx would invite a repetition, which gets the same answer.
        _ when Tokens.IsInDoubt(outcome, error) => new Problem(409, "may-be-undone", error) { Write = WriteFate.Unknown },
        Outcome.Unknown => new Problem(504, "no-answer", error) { Write = WriteFate.Unknown },
        // A retry gets a new session, so the client need not wait.
        Outcome.Expired => new Problem(503, "session-expired", error) { RetryAfter = 0 },
        Outcome.TokenReused => new Problem(422, "token-reused", error) { Parameter = "Idempotency-Key", Write = WriteFate.Unknown },
        Outcome.TooLarge => TooLarge(error),
        _ => throw new ArgumentOutOfRangeException(nameof(outcome), outcome, "is not an error"),
    };

    /// <summary>Creates the counter of each code with the value 0, so that an alarm on any increase also sees the first problem.</summary>
    public static void BeginCounts()
    {
        foreach (var code in Codes)
            Count.Add(0, new KeyValuePair<string, object?>("code", code));
    }

    /// <summary>Counts this problem in the metrics.</summary>
    public void Record() => Count.Add(1, new KeyValuePair<string, object?>("code", Code));

    /// <summary>
    /// Writes this as a problem document (RFC 9457) with the additional members <c>write</c>, <c>parameter</c>, <c>presentValue</c> and
    /// <c>outcomes</c>.
    /// </summary>
    public async Task WriteAsync(HttpContext context)
    {
        Record();
        var response = context.Response;
        response.StatusCode = Status;
        response.ContentType = "application/problem+json";
        if (RetryAfter is { } seconds)
            response.Headers.RetryAfter = seconds.ToString(System.Globalization.CultureInfo.InvariantCulture);
        await using var json = new Utf8JsonWriter(response.BodyWriter, TextOrBase64.Readable);
        json.WriteStartObject();
        json.WriteString("type", Type);
        json.WriteString("title", ReasonPhrases.GetReasonPhrase(Status));
        json.WriteNumber("status", Status);
        json.WriteString("detail", Detail);
        if (Parameter is not null)
            json.WriteString("parameter", Parameter);
        if (PresentValue is { } present)
            json.WriteBytes("presentValue", present.Span);
        if (RequestTarget.IsKeyWrite(context))
            json.WriteString("write", WriteWord);
        if (Outcomes is not null)
        {
            json.WritePropertyName("outcomes");
            JsonSerializer.Serialize(json, Outcomes, PutList.Json);
        }

        json.WriteEndObject();
    }
}

/// <summary>Ends a request with a problem document.</summary>
internal sealed class ProblemException(Problem problem) : Exception(problem.Detail)
{
    public Problem Problem { get; } = problem;
}
