using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Akka.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>The result of creating a group.</summary>
public enum GroupCreation
{
    /// <summary>The group exists and has a primary.</summary>
    Created,

    /// <summary>The group is in the catalog, but one of its founding nodes is not up. The group starts when all of them are.</summary>
    Waiting,

    /// <summary>A group with this name already exists.</summary>
    Exists,

    /// <summary>The name or a setting is wrong. Nothing was created.</summary>
    Invalid,

    /// <summary>Nothing was created, because this node cannot reach a primary of the catalog that has a quorum.</summary>
    Unavailable,

    /// <summary>No answer came in time. The group may exist now or a little later.</summary>
    Unknown,
}

/// <summary>One group of the cluster.</summary>
/// <param name="Id">The name of the group.</param>
/// <param name="Protocol">The protocol, with its HOCON name.</param>
/// <param name="IsCreated">True when the group was created while the cluster ran. False when it is in the configuration.</param>
/// <param name="Settings">The settings that were given when the group was created.</param>
public sealed record CatalogGroup(GroupId Id, string Protocol, bool IsCreated, IReadOnlyDictionary<string, string> Settings)
{
    /// <summary>See <see cref="GroupSettings.IsLossy"/>.</summary>
    public bool IsLossy { get; init; }

    /// <summary>What decides on the group's views.</summary>
    public ViewAuthority Authority { get; init; }
}

/// <summary>The groups of the cluster: those of the configuration, and those that were created while it ran.</summary>
public interface IGroupCatalog
{
    /// <summary>All groups that this node knows, sorted by name.</summary>
    IReadOnlyList<CatalogGroup> Groups { get; }

    /// <summary>The group with that name. Null when this node does not know it.</summary>
    CatalogGroup? Find(string name) => Groups.FirstOrDefault(group => group.Id.Value == name);

    /// <summary>Creates a group on all nodes. It still exists after a restart.</summary>
    /// <param name="name">1 to 64 of a-z, 0-9, '-', '_', '.', beginning with a letter or digit, and not with <c>actors.</c></param>
    /// <param name="settings">The settings of <c>actors.groups.NAME</c> in HOCON. Items of a list are separated by commas.</param>
    /// <returns>The result. If it is not <see cref="GroupCreation.Created"/>, also one line that says why.</returns>
    Task<(GroupCreation Result, string Error)> CreateAsync(string name, IReadOnlyDictionary<string, string> settings);
}

/// <summary>Stores the created groups in a replicated group of its own, and starts them on this node.</summary>
internal sealed class GroupCatalog : BackgroundService, IGroupCatalog
{
    /// <summary>The name of the group that stores the catalog. All names with this prefix are reserved.</summary>
    public const string Name = ReservedGroups.Prefix + "groups";

    private const int MaxValueLength = 256;
    private const int MaxSettings = 64;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ReadLimit = TimeSpan.FromSeconds(1);       // a node that stops waits at most this long
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(5);

    private readonly Lazy<ReplicationExtension> _replication;
    private readonly ReplicationOptions _options;
    private readonly IReadOnlyDictionary<string, Func<IStateMachine>> _stateMachines;
    private readonly ILogger _log;
    private readonly ConcurrentDictionary<GroupId, CatalogGroup> _groups = [];

    public GroupCatalog(Lazy<ReplicationExtension> replication, ReplicationOptions options, IReadOnlyDictionary<string, Func<IStateMachine>> stateMachines, ILogger<GroupCatalog> log)
    {
        _replication = replication;
        _options = options;
        _stateMachines = stateMachines;
        _log = log;
        foreach (var group in options.Validated().Groups.Where(group => !ReservedGroups.Contains(group.Id)))
            _groups[group.Id] = new CatalogGroup(group.Id, GroupMode.Word(group.Protocol), false, new Dictionary<string, string>()) { IsLossy = group.IsLossy, Authority = group.Authority };
    }

    public IReadOnlyList<CatalogGroup> Groups => [.. _groups.Values.OrderBy(group => group.Id).Select(WithPresentMode)];

    public CatalogGroup? Find(string name) => Membership.Name.IsValid(name) && _groups.TryGetValue(new GroupId(name), out var group) ? WithPresentMode(group) : null;

    private CatalogGroup WithPresentMode(CatalogGroup group) =>
        _replication.IsValueCreated && _replication.Value.Handle.ChangedModes.TryGetValue(group.Id, out var mode) ? group with { Protocol = GroupMode.Word(mode.Protocol), Authority = mode.Authority } : group;

    private KeyValueClient Entries => new(_replication.Value.Handle.Group(new GroupId(Name)));

    public async Task<(GroupCreation Result, string Error)> CreateAsync(string name, IReadOnlyDictionary<string, string> settings)
    {
        GroupSettings group;
        try
        {
            group = Read(name, settings);
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException)
        {
            return (GroupCreation.Invalid, e.Message.ReplaceLineEndings(" "));
        }

        if (_groups.ContainsKey(group.Id))
            return (GroupCreation.Exists, $"group '{name}' exists already");
        var written = await Entries.PutAsync(Encoding.UTF8.GetBytes(name), JsonSerializer.SerializeToUtf8Bytes(settings), Precondition.IfMissing).ConfigureAwait(false);
        switch (written.Outcome)
        {
            case Outcome.Ok when written.ConditionFailed: return (GroupCreation.Exists, $"group '{name}' exists already");
            case Outcome.Ok: break;
            case Outcome.Unknown: return (GroupCreation.Unknown, written.Error);
            default: return (GroupCreation.Unavailable, written.Error);
        }

        return await StartedAsync(group.Id).ConfigureAwait(false)
            ? (GroupCreation.Created, "")
            : (GroupCreation.Waiting, $"group '{name}' begins when all of its members are up: {string.Join(", ", group.InitialMembers)}");
    }

    /// <summary>Starts all groups in the catalog, and then each new one.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await FollowAsync(stoppingToken).ConfigureAwait(false);
            }
            catch (Exception e) when (e is CompactedException or OperationFailedException)
            {
                // Changes came faster than this node read them, or the group was away: read the whole catalog again.
            }

            await Task.Delay(Pause, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        long? index = null;
        ReadOnlyMemory<byte> after = default;
        do
        {
            var page = await Entries.ScanAsync(default, after, mode: ReadMode.Stale, timeout: ReadLimit).ConfigureAwait(false);
            if (page.Outcome is not Outcome.Ok)
                return;     // the catalog's group is not founded yet
            index ??= page.Index;
            foreach (var entry in page.Entries)
                Start(entry.Key, entry.Value);
            after = page.More ? page.Entries[^1].Key : default;
        }
        while (!after.IsEmpty);

        await foreach (var change in Entries.WatchAsync(default, index, stop).ConfigureAwait(false))
        {
            if (!change.Deleted)
                Start(change.Key, change.Value);
        }
    }

    private void Start(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value)
    {
        var name = Encoding.UTF8.GetString(key.Span);
        try
        {
            var settings = JsonSerializer.Deserialize<Dictionary<string, string>>(value.Span) ?? [];
            var group = Read(name, settings);
            if (_groups.ContainsKey(group.Id))
                return;

            // Start the group before listing it, because a caller that finds it in the list may use it at once.
            _replication.Value.Handle.Add(group);
            _groups[group.Id] = new CatalogGroup(group.Id, GroupMode.Word(group.Protocol), true, settings) { IsLossy = group.IsLossy, Authority = group.Authority };
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException or JsonException)
        {
            _log.LogError("created group '{Name}' cannot be started: {Error}", name, e.Message.ReplaceLineEndings(" "));
        }
    }

    /// <summary>True when the group has a primary or head. Waits until its nodes have heard of it.</summary>
    private async Task<bool> StartedAsync(GroupId id)
    {
        for (var start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < StartLimit;)
        {
            if (_groups.ContainsKey(id) && (await _replication.Value.Handle.StatusAsync(id, Pause).ConfigureAwait(false)).Any(replica => replica.Role is ReplicaRole.Primary or ReplicaRole.Head))
                return true;
            await Task.Delay(Pause / 10).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Checks the settings of a group as in a configuration file. They come from a client, so no character may have a meaning in HOCON.</summary>
    private GroupSettings Read(string name, IReadOnlyDictionary<string, string> settings)
    {
        var id = new GroupId(name);
        if (ReservedGroups.Contains(id))
            throw new ArgumentException($"group name '{name}' is reserved: choose a name that does not begin with '{ReservedGroups.Prefix}'");
        if (_options.Validated().Keyspaces.FirstOrDefault(keyspace => keyspace.Owns(id)) is { } owner)
            throw new ArgumentException($"group name '{name}' belongs to keyspace '{owner.Name}': choose another name");
        if (settings.Count > MaxSettings)
            throw new ArgumentException($"{settings.Count} settings are too many: at most {MaxSettings}");
        var block = new StringBuilder("settings {\n");
        foreach (var (key, value) in settings)
        {
            if (key.Length is 0 or > MaxValueLength || !key.All(c => char.IsAsciiLetterLower(c) || c == '-'))
                throw new ArgumentException($"'{key}' is not a setting: write such as commit=majority");
            if (value is null || value.Length is 0 or > MaxValueLength || !value.All(c => char.IsAsciiLetterOrDigit(c) || " .,-_".Contains(c, StringComparison.Ordinal)))
                throw new ArgumentException($"actors.groups.{name}.{key}: the value may have only letters, digits, spaces and . , - _");
            block.Append(key).Append(" = ").AppendLine(key == "members" ? $"[{string.Join(", ", value.Split(',').Select(node => $"\"{node.Trim()}\""))}]" : $"\"{value}\"");
        }

        var group = _options.GroupOf(name, ActorsBlock.ReadGroup(name, ConfigurationFactory.ParseString(block.Append('}').ToString()).GetValue("settings"), _stateMachines));
        if (group.Authority is ViewAuthority.Directory && !_options.Validated().Groups.Any(g => g.Id == GroupSettings.Directory))
            throw new ArgumentException($"group '{name}': a chain, or a group with authority = directory, needs the directory; it runs only if the configuration also has such a group, or sets actors.directory.members");
        return group;
    }
}
