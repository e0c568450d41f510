using System.Security.Cryptography;
using System.Text;

namespace Actors.Hosting.Http;

/// <summary>
/// A token with its rights, as one line of the tokens file: <c>NAME RIGHT sha256:HASH [group:NAME | keyspace:NAME]...</c>
/// </summary>
/// <param name="Name">The name in the log.</param>
/// <param name="Right">Read, write or operate.</param>
/// <param name="Hash">The hash of the secret. Secrets are long and random, so a fast hash without salt is enough.</param>
/// <param name="Scopes">The groups and keyspaces to which it is limited. Empty for the whole cluster.</param>
internal sealed record Token(string Name, Right Right, byte[] Hash, IReadOnlyList<Scope> Scopes)
{
    private const string Algorithm = "sha256:";

    /// <summary>What is wrong with the names. Null when nothing is.</summary>
    public string? Fault => !Membership.Name.IsValid(Name) || Name == NodeIdentity.TokenFile
        ? $"the name of a token must be 1 to 64 of a-z, 0-9, '-', '_' and '.', and not '{NodeIdentity.TokenFile}'"
        : Scopes.All(scope => Membership.Name.IsValid(scope.Name)) ? null : "a limit of the token is not the name of a group or keyspace";

    public static byte[] HashOf(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));

    public static string Word(Right right) => right.ToString().ToLowerInvariant();

    /// <exception cref="FormatException">
    /// The line is wrong. The message does not quote it, because it may hold a secret by mistake.
    /// </exception>
    public static Token Parse(string line)
    {
        if (line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is not [var name, var right, var hash, .. var scopes])
            throw new FormatException("write NAME RIGHT sha256:HASH, as 'actors token new' does");
        var digits = hash.StartsWith(Algorithm, StringComparison.Ordinal) ? hash[Algorithm.Length..] : "";
        if (digits.Length != 2 * SHA256.HashSizeInBytes || !digits.All(char.IsAsciiHexDigit))
            throw new FormatException("the hash must be sha256: and 64 hexadecimal digits");
        var token = new Token(name, RightOf(right), Convert.FromHexString(digits), [.. scopes.Select(ScopeOf)]);
        return token.Fault is { } fault ? throw new FormatException(fault) : token;
    }

    public override string ToString() => string.Join(' ', [Name, Word(Right), Algorithm + Convert.ToHexStringLower(Hash), .. Scopes]);

    private static Right RightOf(string word) => word switch
    {
        "read" => Right.Read,
        "write" => Right.Write,
        "operate" => Right.Operate,
        _ => throw new FormatException("the right must be read, write or operate"),
    };

    private static Scope ScopeOf(string text) => text.Split(':') is [("group" or "keyspace") and var kind, var name]
        ? new Scope(kind, name)
        : throw new FormatException("a limit must be group:NAME or keyspace:NAME");
}
