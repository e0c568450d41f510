using System.Globalization;
using System.Text.Json;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>An entry of a page. Bytes that are not UTF-8 are in the members with <c>Base64</c>.</summary>
internal sealed record KeyEntry(string? Key, byte[]? KeyBase64, long Revision, string? Value, byte[]? ValueBase64);

/// <summary>The form of a page, for the OpenAPI document.</summary>
/// <param name="Position">On the first page of a scan that is not stale: a watch after it misses no change.</param>
internal sealed record KeyPage(long Index, IReadOnlyList<KeyEntry> Entries, string? Next, string? Position = null);

/// <summary>
/// <c>GET .../keys?prefix=&amp;after=&amp;limit=&amp;values=&amp;read=</c>: one page of entries, sorted by key. Each page is linearizable,
/// but several pages together are not.
/// </summary>
internal static class ScanEndpoint
{
    private const int DefaultLimit = 100;

    /// <param name="keyspace">Null for a group.</param>
    public static async Task GetAsync(HttpContext context, KeyValueClient group, IKeyspace? keyspace)
    {
        var query = new Query(context, "prefix", "after", "limit", "values", "read");
        var prefix = query.Bytes("prefix");
        var limit = (int)query.Number("limit", 1, KeyValueLimits.MaxPageEntries, DefaultLimit);
        var values = query.OneOf("values", "true", "false");
        var mode = KeysEndpoints.ReadModeOf(query);

        // A stale page may be older than any position that is known before it.
        var after = query.Bytes("after");
        var hasPosition = after.Length == 0 && mode is ReadMode.Linearizable or ReadMode.Barrier;
        var isIndexEnough = keyspace is null || IsInOneShard(keyspace, prefix);
        var position = hasPosition && !isIndexEnough ? await PositionAsync(keyspace!, prefix, context.RequestAborted) : null;

        var page = await group.TryScanAsync(prefix, after, limit, keysOnly: values == "false", mode);
        KeysEndpoints.Describe(context.Response, page, mode);
        KeysEndpoints.ThrowUnlessOk(page);
        if (hasPosition && isIndexEnough)
            position = page.Index.ToString(CultureInfo.InvariantCulture);

        context.Response.ContentType = "application/json";
        await using var json = new Utf8JsonWriter(context.Response.BodyWriter, TextOrBase64.Readable);
        json.WriteStartObject();
        json.WriteNumber("index", page.Index);
        json.WriteStartArray("entries");
        foreach (var entry in page.Entries)
        {
            json.WriteStartObject();
            json.WriteBytes("key", entry.Key.Span);
            json.WriteNumber("revision", entry.Revision);
            if (values == "true")
                json.WriteBytes("value", entry.Value.Span);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (page.More)
            json.WriteString("next", $"{PathOf(context)}?prefix={RequestTarget.Encode(prefix)}&after={RequestTarget.Encode(page.Entries[^1].Key.Span)}&limit={limit}&values={values}&read={mode.ToString().ToLowerInvariant()}");
        else
            json.WriteNull("next");
        if (position is not null)
            json.WriteString("position", position);
        json.WriteEndObject();
    }

    /// <summary>True when all keys with the prefix have one shard key, so that their revisions can be compared.</summary>
    internal static bool IsInOneShard(IKeyspace keyspace, byte[] prefix) =>
        keyspace is Keyspace known && ShardKey.TryGetCommon(prefix, known.Order.Parts, out _);

    /// <summary>Null when a shard does not answer. The page may not need that shard.</summary>
    private static async Task<string?> PositionAsync(IKeyspace keyspace, byte[] prefix, CancellationToken cancellation)
    {
        try
        {
            return await keyspace.PositionAsync(prefix, cancellation);
        }
        catch (OperationFailedException)
        {
            return null;
        }
    }

    /// <summary>The path without the prefix. A proxy may show another prefix to the client, which adds its own base URL.</summary>
    internal static string PathOf(HttpContext context) => context.Request.RouteValues["keyspace"] is string keyspace
        ? $"/v1/keyspaces/{keyspace}/keys"
        : $"/v1/groups/{context.Request.RouteValues["group"]}/keys";
}
