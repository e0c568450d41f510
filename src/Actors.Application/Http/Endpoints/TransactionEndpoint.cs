using System.Text;
using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary><c>POST .../transactions</c>: conditions and changes as one command.</summary>
internal static class TransactionEndpoint
{
    public const string Path = "/transactions";

    private const string Form = """must be {"if": [...], "put": [...], "delete": [...], "expire": [...]}""";

    public static async Task PostAsync(HttpContext context, KeyValueClient group)
    {
        _ = new Query(context);
        KeysEndpoints.RefuseConditions(context.Request);
        var token = KeysEndpoints.TokenOf(context.Request);
        var body = await RequestBody.ReadAsync(context.Request, PutsEndpoint.MaxBodyBytes, "body");
        var transaction = Read(RequestBody.Parse<TransactionDocument>(body.Span, Malformed) ?? throw Malformed("it is null"));
        if (KeyValueLimits.Refusal(transaction.Steps) is { Outcome: Replication.Outcome.Failed } wrong)
            throw new ProblemException(Problem.BadParameter("body", $"is wrong: {wrong.Error}"));
        var result = await group.TryCommitAsync(transaction, token);
        KeysEndpoints.Describe(context.Response, result);
        KeysEndpoints.ThrowUnlessOk(result);
        if (result.FailedCondition is { } number)
        {
            var (problem, key) = (Problem.ConditionFailed(result.Revision), KeyValueText.Describe(transaction.Steps[number].Key.Span));
            throw new ProblemException(
                problem with { Detail = $"the condition on {key} does not hold: {problem.Detail}", Parameter = $"if[{number}]" });
        }

        await context.AnswerAsync(new CommitDocument(result.Revision, result.Changes));
    }

    private static KeyValueTransaction Read(TransactionDocument document)
    {
        var transaction = new KeyValueTransaction();
        foreach (var (at, condition) in Each(document.If, "if"))
            Add(transaction, condition, at);
        foreach (var (at, put) in Each(document.Put, "put"))
            transaction.Put(KeyOf(put.Key, put.KeyBase64, at), BytesOf(put.Value, put.ValueBase64, "value", at), TimeOf(put.TtlMs, at));
        foreach (var (at, delete) in Each(document.Delete, "delete"))
            transaction.Delete(KeyOf(delete.Key, delete.KeyBase64, at));
        foreach (var (at, expire) in Each(document.Expire, "expire"))
            transaction.Expire(KeyOf(expire.Key, expire.KeyBase64, at), TimeOf(expire.TtlMs, at));
        return transaction;
    }

    private static void Add(KeyValueTransaction transaction, KeyCondition condition, string at)
    {
        var key = KeyOf(condition.Key, condition.KeyBase64, at);
        _ = (condition.Revision, condition.Exists, condition is not { Value: null, ValueBase64: null }) switch
        {
            (long revision and >= 0, null, false) => transaction.If(key, Precondition.IfRevision(revision)),
            (null, bool exists, false) => transaction.If(key, exists ? Precondition.IfPresent : Precondition.IfMissing),
            (null, null, true) => transaction.IfValue(key, BytesOf(condition.Value, condition.ValueBase64, "value", at)),
            _ => throw Malformed($"{at} needs exactly one of revision (0 or more), exists and value"),
        };
    }

    private static IEnumerable<(string At, T Item)> Each<T>(List<T>? items, string name) =>
        (items ?? []).Select((item, i) => ($"$.{name}[{i}]", item ?? throw Malformed($"$.{name}[{i}] is null")));

    private static byte[] KeyOf(string? text, byte[]? bytes, string at)
    {
        var key = BytesOf(text, bytes, "key", at);
        return KeysEndpoints.KeyProblem(key) is { } problem ? throw Malformed($"{at}.{problem.Detail}") : key;
    }

    private static byte[] BytesOf(string? text, byte[]? bytes, string name, string at) => (text is null) == (bytes is null)
        ? throw Malformed($"{at} needs exactly one of {name} and {name}Base64")
        : bytes ?? Encoding.UTF8.GetBytes(text!);

    private static TimeSpan? TimeOf(long? milliseconds, string at) => milliseconds switch
    {
        null => null,
        >= 1 and <= KeyValueLimits.MaxTimeToLiveMs => TimeSpan.FromMilliseconds(milliseconds.Value),
        _ => throw Malformed($"{at}.ttlMs is not from 1 to {KeyValueLimits.MaxTimeToLiveMs}"),
    };

    private static ProblemException Malformed(string fault) => new(Problem.BadParameter("body", $"{Form}, but {fault}"));
}
