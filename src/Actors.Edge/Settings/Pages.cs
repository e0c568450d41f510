using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The objects that answer for other paths.</summary>
/// <param name="Index">The name of the object that answers for its folder.</param>
/// <param name="Fallback">The path of the page that answers with 200 for each missing page.</param>
/// <param name="Errors">The path of a page for some statuses.</param>
internal sealed partial record Pages(string? Index, string? Fallback, IReadOnlyDictionary<int, string> Errors)
{
    public bool IsEmpty => Index is null && Fallback is null && Errors.Count == 0;

    /// <summary>A bucket answers 403 for a missing object, unless the asker may list the bucket.</summary>
    public static bool IsMissing(int status) => status is 403 or 404;

    /// <param name="blockOf">Finds the block that has a setting.</param>
    public static Pages Read(Func<string, SettingsBlock> blockOf)
    {
        var (index, fallback, errors) = (blockOf("index-object"), blockOf("fallback"), blockOf("error-pages"));
        var pages = errors.IsSet("error-pages") ? errors.Block("error-pages") : null;
        return new Pages(
            index.IsSet("index-object") ? Distribution.Name(index, "index-object") : null,
            fallback.IsSet("fallback") ? PathOf(fallback, "fallback") : null,
            pages?.Names.ToDictionary(name => StatusOf(pages, name), name => PathOf(pages, name)) ?? []);
    }

    public bool MayReplace(int status) => Errors.ContainsKey(status) || (IsMissing(status) && (Fallback ?? Index) is not null);

    private static int StatusOf(SettingsBlock block, string name) =>
        name.Length == 3 && int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var status)
        && status is >= 400 and < 600
            ? status
            : throw block.Fault(name, "is not the status of an error: write 400 to 599");

    private static string PathOf(SettingsBlock block, string key) => block.Text(key, "") is var path && PlainPath().IsMatch(path)
        ? path
        : throw block.Fault(key, $"= {path} is not the path of a page: write such as \"/index.html\", with letters, digits and ._~-");

    [GeneratedRegex(@"^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)+\z")]
    private static partial Regex PlainPath();
}
