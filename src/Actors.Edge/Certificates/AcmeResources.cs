namespace Actors.Edge.Certificates;

// The objects of RFC 8555, section 7.1, and of RFC 9773, with the members that the client reads.
internal sealed record AcmeDirectory(string NewNonce, string NewAccount, string NewOrder, string? RenewalInfo = null);

internal sealed record AcmeOrder(
    string Status, IReadOnlyList<string?> Authorizations, string Finalize, string? Certificate = null, AcmeProblem? Error = null);

internal sealed record AcmeAuthorization(string Status, IReadOnlyList<AcmeChallenge?>? Challenges = null);

internal sealed record AcmeChallenge(string Type, string Url, string Status, string Token = "", AcmeProblem? Error = null);

internal sealed record AcmeRenewalInfo(AcmeWindow SuggestedWindow, string? ExplanationUrl = null);

internal sealed record AcmeWindow(DateTimeOffset Start, DateTimeOffset End);

internal sealed record AcmeProblem(string Type = "", string Detail = "", IReadOnlyList<AcmeProblem?>? Subproblems = null)
{
    /// <summary>Such as <c>badNonce</c>.</summary>
    public string Kind => Type[(Type.LastIndexOf(':') + 1)..];

    public override string ToString() =>
        $"the authority says {Kind}: {Detail}" + (Subproblems is [{ } cause, ..] ? $" ({cause.Kind}: {cause.Detail})" : "");
}

/// <summary>A step of an order has failed.</summary>
internal sealed class AcmeException(string message) : Exception(message)
{
    private const int MaxLineLength = 400;

    /// <summary>The same order may succeed later.</summary>
    public bool IsPassing { get; init; }

    /// <summary>How long the authority wants no repeat.</summary>
    public TimeSpan RetryAfter { get; init; }

    /// <summary>The HTTP status of the answer, or 0.</summary>
    public int Status { get; init; }

    /// <summary>The message as one short line. It may have any text from the authority.</summary>
    public static string LineOf(Exception failure) =>
        string.Concat(failure.Message.Take(MaxLineLength).Select(each => char.IsControl(each) ? ' ' : each));
}
