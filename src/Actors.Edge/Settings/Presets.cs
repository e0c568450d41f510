using System.Text.Json.Nodes;
using Akka.Configuration;

namespace Actors.Edge.Settings;

/// <summary>Words that stand for the settings of one kind of site.</summary>
/// <remarks>
/// A distribution stores the settings and not the word, so a later version changes no site. A preset adds no behavior, because that could
/// stand before the behavior of a private path. Each preset names the same settings, so it inherits only header rules from another.
/// </remarks>
internal static class Presets
{
    public const string Key = "preset";

    private const string Files = """
        origin-host = origin, methods = [GET, HEAD], cookies = none, query.except = ["utm_*", gclid, fbclid]
        default-time = 1 d, manifest-time = none, error-time = 10 s, compress = on, index-object = index.html, fallback = none

        """;

    private static readonly Dictionary<string, string> All = new(StringComparer.OrdinalIgnoreCase)
    {
        ["application"] = """
            origin-host = viewer, methods = all, cookies = all, query = all
            default-time = 0 s, manifest-time = none, error-time = 0 s, compress = on, index-object = none, fallback = none
            """,
        ["static"] = Files,
        ["single-page"] = Files + "default-time = 2 s, fallback = \"/index.html\", response-headers.default.Cache-Control = no-cache",
        ["video"] = Files + "default-time = 1 h, manifest-time = 1 s, error-time = 1 s, compress = off, index-object = none",
    };

    public static string Names => string.Join(", ", All.Keys);

    /// <summary>For a new distribution. Files may be kept for a day where the origin states no lifetime, but pages may not.</summary>
    /// <exception cref="ConfigurationException">The settings have an origin, and do not say what kind of site it is.</exception>
    public static JsonObject RequireChosen(JsonObject given)
    {
        var hasChosen = given.ContainsKey(Key) || given.ContainsKey("default-time");
        if (hasChosen || !given.ContainsKey("origin"))
            return given;
        throw new ConfigurationException($"distribution.{Key} is missing: choose one of {Names}, or set default-time yourself");
    }

    /// <summary>Replaces each preset by its settings. The settings beside it go first.</summary>
    /// <exception cref="ConfigurationException">A preset is unknown.</exception>
    public static JsonObject Expand(JsonObject given)
    {
        var settings = given.DeepClone().AsObject();
        if (settings["behaviors"] is JsonArray behaviors)
            settings["behaviors"] =
                new JsonArray([.. behaviors.Select(item => item is JsonObject block ? Expand(block) : item?.DeepClone())]);
        if (settings[Key] is not { } word)
            return settings;
        if (!All.TryGetValue(word.ToString(), out var preset))
            throw new ConfigurationException($"{Key} = {word.ToJsonString()} is not known: possible are {Names}");
        settings.Remove(Key);
        Fill(settings, SettingsDocument.Parse(preset));
        return settings;
    }

    private static void Fill(JsonObject settings, JsonObject preset)
    {
        foreach (var (key, value) in preset)
        {
            if (!settings.TryAdd(key, value!.DeepClone()) && (settings[key], value) is (JsonObject own, JsonObject usual))
                Fill(own, usual);
        }
    }
}
