using System.Text.Json.Nodes;
using Actors.Hosting.Configuration;
using Actors.Hosting.Configuration.Hocon;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Edge.Settings;

/// <summary>The settings of a distribution as their author wrote them. They come as HOCON or JSON, and are kept as JSON.</summary>
internal static class SettingsDocument
{
    public static readonly TimeSpan LongestTime = TimeSpan.FromMinutes(2);

    public const int MaxBytes = 16 << 10;

    /// <summary>The text may come from the network, so it can read neither files nor environment variables.</summary>
    /// <exception cref="ConfigurationException">The text is neither HOCON nor JSON.</exception>
    public static JsonObject Parse(string text)
    {
        var root = new BlockNode(new Origin("settings", 1));
        HoconParser.Read("settings", text, root, [], (include, _, _) => throw include.Origin.Fault("include is not possible here: send the settings themselves"));
        return Of(AkkaTree.Of(HoconResolver.Resolve(root, _ => null)).Root);
    }

    public static JsonObject Of(HoconValue block) =>
        ToJson(block) as JsonObject ?? throw new ConfigurationException("the settings of a distribution are a block, such as { origin = \"http://127.0.0.1:9000\" }");

    public static HoconValue ToHocon(JsonNode? node)
    {
        var value = new HoconValue();
        switch (node)
        {
            case JsonObject block:
                var made = new HoconObject();
                foreach (var (key, item) in block)
                    made.Items.Add(key, ToHocon(item));
                value.AppendValue(made);
                break;
            case JsonArray list:
                var items = new HoconArray();
                items.AddRange(list.Select(ToHocon));
                value.AppendValue(items);
                break;
            default:
                value.AppendValue(new HoconLiteral { Value = node?.ToString() ?? "null" });
                break;
        }

        return value;
    }

    /// <summary>Changes some settings. A null removes a setting.</summary>
    /// <param name="path">The behavior to change, which is added at the end if it is new. A null for its <c>path</c> removes it. Null for the distribution itself.</param>
    public static JsonObject Change(JsonObject settings, JsonObject changes, string? path)
    {
        var target = settings;
        if (path is not null)
        {
            var behaviors = (settings["behaviors"] ??= new JsonArray()).AsArray();
            target = behaviors.FirstOrDefault(behavior => (string?)behavior!["path"] == path)?.AsObject();
            if (target is null)
                behaviors.Add(target = new JsonObject { ["path"] = path });
            if (changes.TryGetPropertyValue("path", out var renamed) && renamed is null)
                behaviors.Remove(target);
        }

        Merge(target, Presets.Expand(changes));
        return settings;
    }

    /// <summary>A block changes only the settings that it names. A block that numbers its items from 0 or 1 is a list.</summary>
    public static JsonObject Merge(JsonObject settings, JsonObject changes)
    {
        foreach (var (key, value) in changes)
        {
            var merged = value is JsonObject { Count: > 0 } block && !block.ContainsKey("0") && !block.ContainsKey("1")
                ? Merge(settings[key]?.DeepClone() as JsonObject ?? [], block) is { Count: > 0 } rest ? rest : null
                : value?.DeepClone();
            if (merged is null)
                settings.Remove(key);
            else
                settings[key] = merged;
        }

        return settings;
    }

    /// <summary>The setting is there, and is not switched off by a word.</summary>
    public static bool IsSet(this SettingsBlock block, string key) =>
        block.Has(key) && !(block.IsText(key) && block.Text(key, "").ToLowerInvariant() is "none" or "off" or "false");

    public static TimeSpan PositiveTime(this SettingsBlock block, string key, TimeSpan otherwise) =>
        block.Duration(key, otherwise) is var time && time > TimeSpan.Zero ? time : throw block.Fault(key, "must be above 0");

    /// <summary>A list, or one text with commas, as a command line gives it.</summary>
    public static IReadOnlyList<string> Words(this SettingsBlock block, string key) =>
        !block.Has(key) ? [] : block.IsText(key) ? block.Text(key, "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) : block.List(key);

    /// <summary>Reads such as <c>10 GB per day</c>.</summary>
    public static long BytesPer(this SettingsBlock block, string key, string period)
    {
        var size = new JsonObject { [key] = block.Text(key, "").Replace($"per {period}", "", StringComparison.Ordinal).Trim() };
        return SettingsBlock.Of(ToHocon(size), block.Path, []).Bytes(key, 0);
    }

    /// <summary>A duration for a timer.</summary>
    public static TimeSpan Time(this SettingsBlock block, string key, TimeSpan otherwise, TimeSpan least) =>
        block.Duration(key, otherwise) is var time && time >= least && time <= LongestTime ? time : throw block.Fault(key, $"must be from {least.TotalSeconds} s to 120 s");

    private static JsonNode? ToJson(HoconValue value) =>
        value.IsString() ? value.GetString()
        : value.IsObject() ? new JsonObject(value.GetObject().Items.Select(item => KeyValuePair.Create(item.Key, ToJson(item.Value))))
        : new JsonArray([.. value.GetArray().Select(ToJson)]);
}
