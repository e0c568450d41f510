using System.IO.Enumeration;

namespace Actors.HttpCache.Values;

/// <summary>Chooses cookies or parts of a query by their names.</summary>
/// <param name="Only">Null for all names.</param>
/// <param name="Except">Null if the names are exact. Otherwise <c>*</c> stands for any text, in both lists.</param>
internal sealed record NameFilter(IReadOnlyList<string>? Only, IReadOnlyList<string>? Except = null)
{
    public static readonly NameFilter None = new([]);

    public bool Passes(string name) =>
        Except is null ? Only?.Contains(name) ?? true : (Only is null || Fits(Only, name)) && !Fits(Except, name);

    public override string ToString() => string.Join(',', Only ?? ["*"]) + (Except is null ? "" : $" except {string.Join(',', Except)}");

    private static bool Fits(IReadOnlyList<string> patterns, string name) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false));
}
