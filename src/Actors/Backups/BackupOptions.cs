using System.Collections.ObjectModel;
using System.IO.Hashing;
using System.Text;
using Actors.Membership;
using Actors.Replication;

namespace Actors.Backups;

/// <summary>What a backup or a restore takes.</summary>
public enum BackupScope
{
    /// <summary>All durable groups and keyspaces, with the journals and the distributions.</summary>
    All,

    /// <summary>One group.</summary>
    Group,

    /// <summary>One keyspace.</summary>
    Keyspace,

    /// <summary>The groups of one journal: <c>NAME</c>, <c>NAME-2</c> and so on.</summary>
    Journal,
}

/// <summary>The whole cluster, or one named part of it.</summary>
/// <param name="Scope">The kind of the part.</param>
/// <param name="Name">Empty for the whole cluster.</param>
public sealed record BackupSelection(BackupScope Scope = BackupScope.All, string Name = "")
{
    /// <inheritdoc/>
    public override string ToString() => Scope is BackupScope.All ? "everything" : $"{Scope.ToString().ToLowerInvariant()} '{Name}'";

    internal static BackupSelection Of(string name, bool isKeyspace) => new(isKeyspace ? BackupScope.Keyspace : BackupScope.Group, name);

    internal bool Includes(SavedPart part) =>
        Includes(part.Name, part.IsKeyspace, group => GroupDescriptor.FromName(group, part.StateMachine));

    internal bool Includes(string name, bool isKeyspace, Func<GroupId, GroupDescriptor> describe)
    {
        if (Scope is BackupScope.All)
            return true;
        if (isKeyspace != (Scope is BackupScope.Keyspace))
            return false;
        if (name == Name)
            return true;
        return Scope is BackupScope.Journal && describe(new GroupId(name)) is { Kind: GroupKind.Journal } group && group.Owner == Name;
    }
}

/// <summary>How to make a backup.</summary>
public sealed record BackupOptions
{
    /// <summary>By default the whole cluster.</summary>
    public BackupSelection Selection { get; init; } = new();

    /// <summary>True to leave out the groups and shards that are down. Otherwise they fail the backup.</summary>
    public bool SkipUnavailable { get; init; }

    /// <summary>How fast the data is read; 0 for no limit. By default <c>actors.backup.bytes-per-second</c>.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>After a backup of everything, this cluster's backups are removed that are older than this. By default none are.</summary>
    public TimeSpan? Keep { get; init; }
}

/// <summary>What to restore.</summary>
public sealed record RestoreOptions
{
    internal const string AllErasures = "*";

    /// <summary>By default all that the backup has.</summary>
    public BackupSelection Selection { get; init; } = new();

    /// <summary>
    /// The id of the backup or increment. By default the newest one that has the selection, if only one cluster has made such backups.
    /// </summary>
    public string? Backup { get; init; }

    /// <summary>Takes the last backup or increment at or before this time. It excludes <see cref="Backup"/>.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The name or id of the saved cluster. Without it, a cluster with a history of its own follows only that.</summary>
    public string? Cluster { get; init; }

    /// <summary>Another name for the selected group, keyspace or journal.</summary>
    public string? As { get; init; }

    /// <summary>True to delete all keys that the selected keyspace has now. It needs <see cref="Backup"/> or <see cref="Time"/>.</summary>
    public bool Replace { get; init; }

    /// <summary>The groups and keyspaces that a restore of everything leaves out.</summary>
    public IReadOnlyList<string> Skip { get; init; } = [];

    /// <summary>For a restore of everything: the present names of renamed groups and keyspaces, by their names in the backup.</summary>
    public IReadOnlyDictionary<string, string> Map { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The persistence ids of entities that come back although they were erased after the point; <c>*</c> for all.</summary>
    public IReadOnlyList<string> UndoErasures { get; init; } = [];

    /// <summary>Tells different values of <see cref="Skip"/> and <see cref="Map"/> apart; 0 without any.</summary>
    internal long Fingerprint
    {
        get
        {
            var rules = string.Join(' ', Skip.Union(Map.Select(pair => $"{pair.Key}={pair.Value}")).Order(StringComparer.Ordinal));
            return rules.Length == 0 ? 0 : unchecked((long)XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(rules)));
        }
    }

    /// <summary>What is wrong with <see cref="Skip"/> or <see cref="Map"/>, beginning with that word; usually null.</summary>
    internal string? MappingMistake()
    {
        if (Selection.Scope is not BackupScope.All && Skip.Count + Map.Count > 0)
            return "skip and map are only for a restore of everything: use --as for one part";
        if (!Skip.All(IsName))
            return "skip takes names of groups and keyspaces: use a-z, 0-9, '-', '_' and '.'";
        if (!Map.Keys.Concat(Map.Values).All(name => IsName(name) && !ReservedGroups.Contains(new GroupId(name))))
            return "map takes names of your own groups and keyspaces: use a-z, 0-9, '-', '_' and '.'";
        return Skip.FirstOrDefault(Map.ContainsKey) is { } both ? $"skip and map both name '{both}': choose one" : null;

        static bool IsName(string? name) => Name.IsValid(name ?? "");
    }
}
