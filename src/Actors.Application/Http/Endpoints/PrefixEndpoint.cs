using Actors.Replication.KeyValue;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>How many keys one step has deleted, and the path of the next step. The last step has none.</summary>
internal sealed record DeletedPage(long Deleted, string? Next);

/// <summary><c>DELETE .../keys?prefix=&amp;after=</c>: deletes one page of the keys with a prefix.</summary>
internal static class PrefixEndpoint
{
    public static async Task DeleteAsync(HttpContext context, KeyValueClient group)
    {
        var query = new Query(context, "prefix", "after");
        query.Required("prefix", "the beginning of the keys to delete");
        if (((string[])["If-Match", "If-None-Match", "Idempotency-Key"]).FirstOrDefault(context.Request.Headers.ContainsKey) is { } header)
            throw new ProblemException(Problem.BadParameter(header, "is for a single write: the deletion of a prefix has many"));
        var prefix = query.Bytes("prefix");
        var (result, next) = await group.DeletePageAsync(prefix, query.Bytes("after"));
        KeysEndpoints.ThrowUnlessOk(result);
        var path = $"{ScanEndpoint.PathOf(context)}?prefix={RequestTarget.Encode(prefix)}&after={RequestTarget.Encode(next.Span)}";
        await context.AnswerAsync(new DeletedPage(result.Deleted, next.IsEmpty ? null : path));
    }
}
