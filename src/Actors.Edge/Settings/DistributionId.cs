namespace Actors.Edge.Settings;

/// <summary>The id of a distribution, which is also the first part of its host name.</summary>
internal static class DistributionId
{
    private const string Digits = "0123456789abcdefghjkmnpqrstvwxyz";
    private const int Length = 9;

    /// <summary>Revisions below 2^45 get different ids, because the factor is odd. The factor makes neighbours look different.</summary>
    public static string Of(long revision) =>
        "d" + string.Concat(Enumerable.Range(0, Length).Select(place => Digits[(int)((((ulong)revision * 0x9E37_79B9_7F4A_7C15) >> (5 * place)) & 31)]));

    public static bool IsId(string text) => text.Length == Length + 1 && text[0] == 'd' && text.All(Digits.Contains);
}
