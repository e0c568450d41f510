using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>The lists that grant access, in the configuration of .NET. An empty one grants none, so it must count as set.</summary>
/// <remarks>
/// .NET shows <c>[]</c> and an empty variable alike. Lists that deny are left out, so that a variable without a value lifts no ban.
/// </remarks>
internal static partial class AllowLists
{
    /// <summary>The section is such a list, and the last source that sets it leaves it empty.</summary>
    public static bool IsEmptied(IConfigurationSection section, IConfiguration configuration)
    {
        if (section.Value is not "" || !Paths().IsMatch(section.Path))
            return false;
        if (!section.GetChildren().Any())
            return true;

        // .NET keeps the items of an earlier source beside the empty value of a later one.
        var sources = (configuration as IConfigurationRoot)?.Providers ?? [];
        var last = sources.LastOrDefault(source => HasItems(source) || source.TryGet(section.Path, out _));
        return last is not null && !HasItems(last);

        bool HasItems(IConfigurationProvider source) => source.GetChildKeys([], section.Path).Any();
    }

    /// <summary>Also fits wrong spellings, so that the reader of the block refuses them.</summary>
    [GeneratedRegex(
        @"(^|:)actors:(http:(hosts|origins)|edges:trusted[-_]?proxies"
        + @"|edges:distributions:[^:]+:(behaviors:\d+:)?(allow[-_]?addresses|methods))\z",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Paths();
}
