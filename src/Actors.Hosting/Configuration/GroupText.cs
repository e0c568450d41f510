using System.Globalization;
using System.Reflection;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Hosting.Configuration;

/// <summary>Writes the settings of a group as <c>actors create</c> takes them.</summary>
internal static class GroupText
{
    /// <summary>The settings that differ, without the state machine.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Changes(GroupSettings before, GroupSettings after) =>
        from key in ActorsBlock.GroupKeys
        where key != "state-machine" && ValueOf(before, key) != ValueOf(after, key)
        select KeyValuePair.Create(key, ValueOf(after, key));

    private static string ValueOf(GroupSettings group, string key) => PropertyOf(key).GetValue(group) switch
    {
        IReadOnlyList<NodeId> members => string.Join(',', members),
        TimeSpan time => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds} ms"),
        Protocol.PrimaryBackup => "primary-backup",
        var value => string.Create(CultureInfo.InvariantCulture, $"{value}").ToLowerInvariant(),
    };

    private static PropertyInfo PropertyOf(string key) => typeof(GroupSettings).GetProperty(
        key == "members" ? nameof(GroupSettings.InitialMembers) : key.Replace("-", "", StringComparison.Ordinal),
        BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase)!;
}
