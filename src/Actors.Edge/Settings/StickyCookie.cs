using System.Globalization;
using Actors.Hosting.Configuration;
using Akka.Configuration;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Settings;

/// <summary>The cookie that keeps a viewer at one origin.</summary>
/// <remarks>
/// Its value is a position in <see cref="Behavior.Servers"/>, which all edges read alike. A hash of the address would need a shared
/// secret, because private addresses are few enough to try them all.
/// </remarks>
internal sealed record StickyCookie(string Name)
{
    public const string Key = "sticky-cookie";

    public static StickyCookie? Read(SettingsBlock block)
    {
        if (!block.IsSet(Key))
            return null;
        var name = Distribution.Name(block, Key);
        return Spellings.IsSwitch(name)
            ? throw block.Fault(Key, $"= {name} is not the name of a cookie: write such as edge-origin, or none")
            : new StickyCookie(name);
    }

    /// <summary>Two lists of servers would overwrite each other's position.</summary>
    /// <param name="path">Of the distribution's block.</param>
    public static void RequireOneListEach(IEnumerable<Behavior> behaviors, string path)
    {
        foreach (var sharing in behaviors.Where(behavior => behavior.IsSticky).GroupBy(behavior => behavior.StickyCookie!.Name))
        {
            var first = sharing.First();
            if (sharing.FirstOrDefault(behavior => !behavior.Servers.SequenceEqual(first.Servers)) is { } other)
            {
                throw new ConfigurationException($"{path}.{Key} = {sharing.Key} is used for {first.Cache.Path} and {other.Cache.Path}, "
                    + "which have different origins: give one of them another name, or none");
            }
        }
    }

    /// <param name="cookies">The parts of <c>Cookie</c>, or the lines of <c>Set-Cookie</c>.</param>
    /// <returns>Null if the cookie is missing or has no number.</returns>
    public int? PositionIn(IEnumerable<string> cookies)
    {
        var value = cookies.FirstOrDefault(IsThis)?[(Name.Length + 1)..].Split(';')[0];
        return int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var position) ? position : null;
    }

    public void Set(HttpResponse response, int position, bool isHttps) =>
        response.Headers.Append("Set-Cookie", $"{Name}={position}; Path=/; HttpOnly; SameSite=Lax{(isHttps ? "; Secure" : "")}");

    /// <summary>Takes the cookie out of another edge's answer, before the cache sees it.</summary>
    public int? TakeFrom(HttpResponseMessage response)
    {
        if (!response.Headers.NonValidated.TryGetValues("Set-Cookie", out var values))
            return null;
        string[] lines = [.. values];
        response.Headers.Remove("Set-Cookie");
        foreach (var line in lines.Where(line => !IsThis(line)))
            response.Headers.TryAddWithoutValidation("Set-Cookie", line);
        return PositionIn(lines);
    }

    private bool IsThis(string cookie) => cookie.StartsWith($"{Name}=", StringComparison.Ordinal);
}
