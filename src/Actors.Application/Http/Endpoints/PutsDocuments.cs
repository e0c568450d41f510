using System.Text.Json;
using System.Text.Json.Serialization;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>POST .../puts</c>.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PutList(IReadOnlyList<PutEntry> Puts)
{
    /// <summary>The JSON settings of the request and its answer.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonAnswer.Options)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        AllowDuplicateProperties = false,
    };
}

/// <summary>One put. Its key and its value are each either text or bytes.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PutEntry
{
    public string? Key { get; init; }

    public byte[]? KeyBase64 { get; init; }

    public string? Value { get; init; }

    public byte[]? ValueBase64 { get; init; }

    public string? IdempotencyKey { get; init; }
}

/// <summary>The answer of <c>POST .../puts</c>, in the order of the puts.</summary>
internal sealed record PutOutcomes(IReadOnlyList<PutOutcome> Outcomes);

/// <summary>How one put ended: status 204 with a revision, or the members of a problem document.</summary>
internal sealed record PutOutcome
{
    public required int Status { get; init; }

    public long? Revision { get; init; }

    public string? Type { get; init; }

    public string? Detail { get; init; }

    public string? Write { get; init; }

    /// <inheritdoc cref="Problem.RetryAfter"/>
    public int? RetryAfter { get; init; }
}
