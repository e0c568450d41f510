using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>POST .../puts</c>: many independent puts, with an outcome for each.</summary>
/// <remarks>Each put is a command of its own. All are submitted before the first is awaited, so they share messages and syncs.</remarks>
internal static class PutsEndpoint
{
    /// <summary>What follows the path of the group or keyspace.</summary>
    public const string Path = "/puts";

    /// <summary>The code of the problem that has the outcomes when a put has failed.</summary>
    public const string FailedCode = "puts-failed";

    public const int MaxPuts = 1000;
    public const int MaxBodyBytes = 1 << 20;

    private const string Form = """must be {"puts": [{"key": "...", "value": "..."}]}""";

    public static async Task PostAsync(HttpContext context, KeyValueClient group)
    {
        _ = new Query(context);
        KeysEndpoints.RefuseConditions(context.Request);
        if (context.Request.Headers.ContainsKey("Idempotency-Key"))
            throw new ProblemException(Problem.BadParameter("Idempotency-Key", "is for a single write: give each put an idempotencyKey"));
        var puts = Parse((await RequestBody.ReadAsync(context.Request, MaxBodyBytes, "body")).Span);
        context.Features.Get<BodyAdmission.Ticket>()?.Adjust(puts.Count * BodyAdmission.Overhead);
        var outcomes = await Task.WhenAll(puts.Select(put => PutAsync(group, put)));
        if (ProblemOf(outcomes) is { } problem)
            throw new ProblemException(problem);
        await context.Response.WriteAsJsonAsync(new PutOutcomes(outcomes), PutList.Json, context.RequestAborted);
    }

    // With 429 or 503, clients would take all puts for not applied, and repeat them.
    private static Problem? ProblemOf(PutOutcome[] outcomes)
    {
        var failed = Array.FindAll(outcomes, outcome => outcome.Status != StatusCodes.Status204NoContent);
        if (failed.Length == 0)
            return null;
        var detail = $"{failed.Length} of {outcomes.Length} puts failed, as 'outcomes' shows; the first: {failed[0].Detail}";
        var isNoneApplied = Array.TrueForAll(outcomes, outcome => outcome.Write == Problem.NotAppliedWord);
        return new Problem(409, FailedCode, detail)
        {
            Write = isNoneApplied ? WriteFate.NotApplied : WriteFate.Unknown,
            Outcomes = outcomes,
        };
    }

    /// <summary>Checks the form of all puts, so that a malformed request applies none.</summary>
    private static IReadOnlyList<PutEntry> Parse(ReadOnlySpan<byte> body)
    {
        var puts = RequestBody.Parse<PutList>(body, Malformed)?.Puts ?? throw Malformed("puts is missing");
        if (puts.Count > MaxPuts)
            throw new ProblemException(Problem.TooLarge($"request of {puts.Count} puts is over the limit of {MaxPuts} puts"));
        foreach (var (i, put) in puts.Index())
        {
            if (put is null || (put.Key is null) == (put.KeyBase64 is null))
                throw Malformed($"$.puts[{i}] needs exactly one of key and keyBase64");
            if ((put.Value is null) == (put.ValueBase64 is null))
                throw Malformed($"$.puts[{i}] needs exactly one of value and valueBase64");
        }

        return puts;
    }

    private static ProblemException Malformed(string fault) => new(Problem.BadParameter("body", $"{Form}, but {fault}"));

    private static async Task<PutOutcome> PutAsync(KeyValueClient group, PutEntry put)
    {
        var key = put.KeyBase64 ?? Encoding.UTF8.GetBytes(put.Key!);
        var token = put.IdempotencyKey is null ? null : Encoding.UTF8.GetBytes(put.IdempotencyKey);
        if ((KeysEndpoints.KeyProblem(key) ?? KeysEndpoints.TokenProblem(token, "idempotencyKey")) is { } refusal)
            return Failed(refusal);
        var result = await group.TryPutAsync(key, put.ValueBase64 ?? Encoding.UTF8.GetBytes(put.Value!), token: token);
        return result.Outcome is Outcome.Ok
            ? new PutOutcome { Status = StatusCodes.Status204NoContent, Revision = result.Revision }
            : Failed(Problem.Of(result.Outcome, result.Error, result.RetryAfter));
    }

    private static PutOutcome Failed(Problem problem)
    {
        problem.Record();
        return new PutOutcome
        {
            Status = problem.Status,
            Type = problem.Type,
            Detail = problem.Detail,
            Write = problem.WriteWord,
            RetryAfter = problem.RetryAfter,
        };
    }
}
