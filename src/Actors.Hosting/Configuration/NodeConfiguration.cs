using System.Globalization;
using System.Text.Json;
using Actors.Hosting.Configuration.Hocon;
using Akka.Configuration;
using Microsoft.Extensions.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads a node's settings from the configuration of .NET, such as appsettings.json and environment variables.</summary>
internal static class NodeConfiguration
{
    /// <summary>The value that names a HOCON file.</summary>
    internal const string FileKey = "ACTORS_CONFIG";

    private const string SectionKey = "Actors";

    /// <summary>In these blocks, the user chooses the names of the first level.</summary>
    private static readonly string[] NamedBlocks = ["groups", "keyspaces", "broadcast", "links", "nodes", "tags", "restore-map"];

    /// <summary>In these blocks, the user chooses names on several levels, so all keys stay as they are written.</summary>
    private static readonly string[] LiteralBlocks = ["regions", "edges"];

    /// <summary>The settings by their letters alone, because an environment variable often has neither hyphens nor letter case.</summary>
    private static readonly Dictionary<string, string> Spellings = ((string[])
    [
        .. ActorsBlock.Keys, .. ActorsBlock.ClientKeys, .. ActorsBlock.GroupKeys, .. BackupBlock.Keys, .. BroadcastBlock.Settings,
        .. DirectBlock.Keys, .. KeyspaceBlock.Keys, .. LinksBlock.Keys, "replace-after",
    ]).Distinct().ToDictionary(LettersOf, StringComparer.OrdinalIgnoreCase);

    private enum KeyKind { Setting, Name, Literal }

    /// <summary>
    /// Reads the section <c>Actors</c> as the HOCON block <c>actors</c>. A setting may have any letter case, and needs no hyphens:
    /// <c>Actors:DataDirectory</c> is <c>actors.data-directory</c>. An empty value counts as not set, except that
    /// an empty list that grants access, such as <c>allow-addresses</c>, grants none.
    /// </summary>
    /// <remarks>
    /// If the value <c>ACTORS_CONFIG</c> names a HOCON file, the section overrides that file. Under <c>actors up</c>, only the file is
    /// read, so that a trial never gets the seeds or the backups of production.
    /// </remarks>
    /// <returns>Null without the section and the file.</returns>
    /// <exception cref="ConfigurationException">The file cannot be read, or a setting is written in two ways.</exception>
    public static Config? GetActorsConfig(this IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var root = configuration[FileKey] is { Length: > 0 } file ? ConfigFile.Parse(file, _ => { }) : null;
        var isTrial = configuration[Supervisor.Variable] == "1";
        if (!isTrial && Read(configuration.GetSection(SectionKey), KeyKind.Setting, configuration, root) is BlockNode section)
        {
            root ??= new BlockNode(section.Origin);
            root.Set(["actors"], section);
        }

        return root is null ? null : ConfigFile.Resolve(root);
    }

    /// <summary>The value of a section. Null when nothing is set in it.</summary>
    private static HoconNode? Read(IConfigurationSection section, KeyKind kind, IConfiguration configuration, BlockNode? file)
    {
        var origin = new Origin(section.Path, Line: 0);
        if (AllowLists.IsEmptied(section, configuration))
            return new ListNode([], origin);
        var children = section.GetChildren().ToList();
        var hasText = !string.IsNullOrEmpty(section.Value);
        if (children.Count == 0)
            return hasText ? new TextNode(section.Value!, origin) : null;
        if (hasText && section.Path != SectionKey)
            throw origin.Fault($"has the value {section.Value}, and also {children[0].Path}: remove one of them");
        if (children.Index().All(child => child.Item.Key == child.Index.ToString(CultureInfo.InvariantCulture)))
            return new ListNode([.. children.Select(child => Read(child, kind, configuration, file)).OfType<HoconNode>()], origin);

        var block = new BlockNode(origin);
        foreach (var child in children)
        {
            var name = kind is KeyKind.Setting ? SettingOf(child.Key) : child.Key;
            var isNamedBlock = kind is KeyKind.Name && child.Value is null;     // "stock": {} is a group with default settings
            var value = Read(child, KindWithin(name, kind), configuration, file) ?? (isNamedBlock ? new BlockNode(origin) : null);
            if (value is null || (kind is KeyKind.Setting && IsPlaceholder(name, value, file)))
                continue;
            if (block.Fields.TryGetValue(name, out var other))
                throw value.Origin.Fault($"is the same setting as {other.Values[0].Origin}: spell both alike, so that one overrides");
            block.Set([name], value);
        }

        return block.Fields.Count > 0 ? block : null;
    }

    /// <summary>Empty lists alone do not turn on the HTTP API or the edges. They only override the lists of the file.</summary>
    private static bool IsPlaceholder(string name, HoconNode value, BlockNode? file)
    {
        if (name is not ("http" or "edges") || value is not BlockNode block)
            return false;
        var written = file?.Fields.GetValueOrDefault("actors")?.Values ?? [];
        var mayBeInFile = written.Any(node => node is not BlockNode actors || actors.Fields.ContainsKey(name));
        return !mayBeInFile && block.Fields.Values.All(field => field.Values is [ListNode { Items: [] }]);
    }

    private static KeyKind KindWithin(string name, KeyKind kind) => kind switch
    {
        KeyKind.Literal => KeyKind.Literal,
        KeyKind.Setting when LiteralBlocks.Contains(name) => KeyKind.Literal,
        KeyKind.Setting when NamedBlocks.Contains(name) => KeyKind.Name,
        _ => KeyKind.Setting,
    };

    // Other keys are single words, the settings of a dispatcher, or mistakes that the reader of the block reports.
    private static string SettingOf(string key) =>
        Spellings.GetValueOrDefault(LettersOf(key)) ?? JsonNamingPolicy.KebabCaseLower.ConvertName(key.Replace('_', '-'));

    private static string LettersOf(string key) => string.Concat(key.Where(letter => letter is not ('-' or '_')));
}
