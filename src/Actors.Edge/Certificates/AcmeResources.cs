namespace Actors.Edge.Certificates;

// The objects of RFC 8555, section 7.1, with the members that the client reads.
internal sealed record AcmeDirectory(string NewNonce, string NewAccount, string NewOrder);

internal sealed record AcmeOrder(
    string Status, IReadOnlyList<string?> Authorizations, string Finalize, string? Certificate = null, AcmeProblem? Error = null);

internal sealed record AcmeAuthorization(string Status, IReadOnlyList<AcmeChallenge?>? Challenges = null);

internal sealed record AcmeChallenge(string Type, string Url, string Status, string Token = "", AcmeProblem? Error = null);

internal sealed record AcmeProblem(string Type = "", string Detail = "")
{
    /// <summary>Such as <c>badNonce</c>.</summary>
    public string Kind => Type[(Type.LastIndexOf(':') + 1)..];

    public override string ToString() => $"the authority says {Kind}: {Detail}";
}

/// <summary>A step of an order has failed.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    /// <summary>The same order may succeed later.</summary>
    public bool IsPassing { get; init; }

    /// <summary>How long the authority wants no repeat.</summary>
    public TimeSpan RetryAfter { get; init; }
}
