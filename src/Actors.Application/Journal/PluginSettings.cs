using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Persistence;

/// <summary>The settings of the journals and snapshot stores of this package. The id of a plugin is the path of its settings.</summary>
internal sealed class PluginSettings(Config config)
{
    /// <summary>The group of the default plugins. It also stores whether the other plugin ids share it.</summary>
    public const string FirstGroup = "persistence";

    public const string DefaultJournal = Journals + Default;

    private const string Journals = "akka.persistence.journal.";
    private const string SnapshotStores = "akka.persistence.snapshot-store.";
    private const string Default = "replicated";
    private const int MaxGroups = 64;

    /// <summary>The longest name that leaves room for the number of a group, such as <c>-64</c>.</summary>
    private const int MaxNameLength = Name.MaxLength - 3;

    private static readonly string?[] Classes = [typeof(ReplicatedJournal).FullName, typeof(ReplicatedSnapshotStore).FullName];

    /// <summary>The ids of all plugins of this package that have settings.</summary>
    public IReadOnlyList<string> Ids { get; } = IdsOf(config, Classes);

    /// <summary>The paths of all settings that name one of some classes.</summary>
    public static IReadOnlyList<string> IdsOf(Config config, params string?[] classes) => [.. PathsOf(config, "class")
        .Where(setting => classes.Contains(config.GetString(setting)?.Split(',')[0].Trim()))
        .Select(setting => setting[..^".class".Length])
        .Order(StringComparer.Ordinal)];

    /// <summary>Finds a key in all blocks, and gives its full paths.</summary>
    public static IEnumerable<string> PathsOf(Config config, string key) =>
        Parts(config).SelectMany(part => PathsBelow(part.Root, "", key)).Distinct();

    /// <exception cref="ConfigurationException">A journal cannot have a group of this name.</exception>
    public static string CheckedGroup(string setting, string group) =>
        IsValid(group) && group != "leases" && !ReservedGroups.Contains(new GroupId(group))
            ? group
            : throw new ConfigurationException(
                $"{setting} = {group} is refused: write 1 to {MaxNameLength} of a-z, 0-9, '-', '_' and '.', beginning with a letter or "
                + $"digit. 'leases' and '{ReservedGroups.Prefix}*' are taken");

    /// <summary>True when a journal with that first group and enough groups has this one.</summary>
    public static bool MayBeGroupOf(string first, string group) =>
        Enumerable.Range(1, MaxGroups).Any(number => NameOf(first, number) == group);

    /// <summary>The plugin id of the journal whose data this one takes over; usually null.</summary>
    /// <exception cref="ConfigurationException">That is no other replicated journal.</exception>
    public string? SourceOf(string id)
    {
        if (MovesFrom(id) is not { } source)
            return null;
        var journals = IdsOf(config, typeof(ReplicatedJournal).FullName);
        var isCycle = Enumerable.Range(0, journals.Count).Aggregate((string?)source, (next, _) => MovesFrom(next)) is not null;
        return journals.Contains(source) && !isCycle
            ? source
            : throw new ConfigurationException($"{id}.moves-from = {source} is refused: name an older replicated journal of this program");

        string? MovesFrom(string? plugin) => plugin is not null && config.GetString($"{plugin}.moves-from") is [_, ..] from ? from : null;
    }

    /// <summary>The names of the groups over which the persistence ids of <paramref name="group"/> are spread.</summary>
    /// <exception cref="ConfigurationException">The number is out of range, or two plugins have different ones.</exception>
    public IReadOnlyList<string> NamesOf(string group)
    {
        var counts = NumberSettingsOf(group).Select(setting => (Setting: setting, Count: NumberOf(setting))).DistinctBy(pair => pair.Count);
        if (counts.ToList() is [var one, var other, ..])
            throw new ConfigurationException($"{one.Setting} and {other.Setting} must be equal, because both plugins use group '{group}'");
        return [.. Enumerable.Range(1, NumberOf(NumberSettingOf(group))).Select(number => NameOf(group, number))];
    }

    /// <summary>The path of the setting that says how many groups <paramref name="group"/> has.</summary>
    public string NumberSettingOf(string group)
        => NumberSettingsOf(group).FirstOrDefault() ?? $"{Ids.FirstOrDefault(id => GroupOf(id) == group)}.groups";

    /// <summary>True when the plugin has the same group in every journal. False when the journal decides whether it shares.</summary>
    public bool IsFixed(string id) => NamedGroupOf(id) is not null || NameOf(id) == Default;

    /// <summary>The group of a plugin's own data. Stored data depends on these names.</summary>
    /// <exception cref="ConfigurationException">The setting <c>group</c> is not valid.</exception>
    public string GroupOf(string id) => NamedGroupOf(id) ?? NameOf(id) switch
    {
        Default => FirstGroup,
        { } name when IsValid($"{FirstGroup}.{name}") => $"{FirstGroup}.{name}",
        var name => $"{FirstGroup}.{XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(name ?? $"/{id}")):x16}",
    };

    public TimeSpan TimeoutOf(string id) => config.GetTimeSpan($"{id}.timeout", config.GetTimeSpan($"{Journals}{Default}.timeout"));

    /// <summary>How long the journal of a plugin keeps a deleted event for a projection that has not read it.</summary>
    /// <exception cref="ConfigurationException">The setting is no time, or out of range.</exception>
    public TimeSpan KeepsDeletedEventsFor(string id)
    {
        const string Key = "keep-deleted-events";
        var setting = config.HasPath($"{id}.{Key}") ? $"{id}.{Key}" : $"{DefaultJournal}.{Key}";
        var refusal = new ConfigurationException($"{setting} = {config.GetString(setting)} is refused: write a time from 0 to 7 d");
        try
        {
            var time = config.GetTimeSpan(setting, allowInfinite: false);
            return time >= TimeSpan.Zero && time <= TimeSpan.FromDays(7) ? time : throw refusal;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw refusal;
        }
    }

    /// <summary>The serializer that the application has chosen for a plugin; null when the bindings decide.</summary>
    /// <param name="id">The plugin's id.</param>
    /// <param name="withFallback">Its settings as Akka hands them over. Akka adds <c>json</c> to those of every plugin.</param>
    public string? SerializerOf(string id, Config withFallback)
        => config.GetString($"{id}.serializer") ?? (withFallback.GetString("serializer") is var name and not "json" ? name : null);

    /// <summary>The name that a journal shares with its snapshot store; null for an id outside of Akka's usual paths.</summary>
    private static string? NameOf(string id) => id.StartsWith(Journals, StringComparison.Ordinal) ? id[Journals.Length..]
        : id.StartsWith(SnapshotStores, StringComparison.Ordinal) ? id[SnapshotStores.Length..]
        : null;

    private static string NameOf(string first, int number) => number == 1 ? first : $"{first}-{number}";

    private static bool IsValid(string group) => Name.IsValid(group) && group.Length <= MaxNameLength;

    /// <summary>A configuration and its fallbacks, in order.</summary>
    public static IEnumerable<Config> Parts(Config config)
    {
        for (var part = config; part is not null; part = part.Fallback)
            yield return part;
    }

    private static IEnumerable<string> PathsBelow(HoconValue? value, string prefix, string key) =>
        value?.GetObject()?.Items.SelectMany(item =>
            item.Key == key && prefix.Length > 0 ? [prefix + key] : PathsBelow(item.Value, $"{prefix}{item.Key}.", key)) ?? [];

    private string? NamedGroupOf(string id)
    {
        var group = config.GetString($"{id}.group");
        if (string.IsNullOrEmpty(group))
            return id.StartsWith(SnapshotStores, StringComparison.Ordinal) ? NamedGroupOf(Journals + NameOf(id)) : null;
        return CheckedGroup($"{id}.group", group);
    }

    private IEnumerable<string> NumberSettingsOf(string group) => group == FirstGroup
        ? [$"{Journals}{Default}.groups"]
        : Ids.Where(id => GroupOf(id) == group).Select(id => $"{id}.groups").Where(config.HasPath);

    private int NumberOf(string setting)
    {
        var text = config.GetString(setting, "1");
        return int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= MaxGroups
            ? count
            : throw new ConfigurationException($"{setting} = {text} is not a number from 1 to {MaxGroups}");
    }
}
