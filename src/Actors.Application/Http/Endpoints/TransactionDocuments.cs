using System.Text.Json.Serialization;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>POST .../transactions</c>. Each key and value is either text or bytes.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TransactionDocument(
    List<KeyCondition>? If, List<KeyPut>? Put, List<KeyDelete>? Delete, List<KeyExpire>? Expire = null);

/// <summary>A key with one of a revision, whether it exists, and a value.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record KeyCondition(
    string? Key, long? Revision = null, bool? Exists = null, string? Value = null, byte[]? KeyBase64 = null, byte[]? ValueBase64 = null);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record KeyPut(string? Key, string? Value, long? TtlMs, byte[]? KeyBase64 = null, byte[]? ValueBase64 = null);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record KeyDelete(string? Key, byte[]? KeyBase64 = null);

/// <summary>Without a time, the key no longer expires.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record KeyExpire(string? Key, long? TtlMs, byte[]? KeyBase64);

internal sealed record CommitDocument(long Revision, int Changes);
