using System.Globalization;

namespace Actors.Membership;

/// <summary>The groups of a keyspace are <c>orders.s1</c> and so on. Its second generation begins with <c>orders.s10001</c>.</summary>
internal static class ShardNames
{
    /// <summary>The longest name of a keyspace that leaves room for the numbers of all generations.</summary>
    public const int MaxCreatedLength = Name.MaxLength - 11;

    private const string Mark = ".s";
    private const int PerGeneration = 10_000;

    public static GroupId GroupOf(string keyspace, int number) => new(keyspace + Mark + number.ToString(CultureInfo.InvariantCulture));

    public static int FirstNumberOf(int generation) => ((generation - 1) * PerGeneration) + 1;

    /// <summary>0 for a name that no shard can have.</summary>
    public static int NumberOf(GroupId group) =>
        MarkIn(group) is > 0 and var at
        && int.TryParse(group.Value.AsSpan(at + Mark.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;

    /// <summary>The keyspace is empty for a name that no shard can have.</summary>
    public static (string Keyspace, int Generation) OwnerOf(GroupId group) =>
        NumberOf(group) is > 0 and var number ? (group.Value[..MarkIn(group)], (number / PerGeneration) + 1) : ("", 0);

    /// <summary>True when no group outside the keyspace may have this name.</summary>
    public static bool IsKeptFor(string keyspace, string group) =>
        group == keyspace || group.StartsWith(keyspace + Mark, StringComparison.Ordinal);

    private static int MarkIn(GroupId group) => group.Value.LastIndexOf(Mark, StringComparison.Ordinal);
}
