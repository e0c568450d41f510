using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Actors.Clustering;
using Actors.Hosting.Configuration;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Akka.Configuration;
using Akka.Event;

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

    /// <summary>False for a group with another state machine, which must get no commands for keys.</summary>
    internal bool IsKeyValue { get; init; } = true;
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
internal sealed class GroupCatalog : IGroupCatalog
{
    /// <summary>The name of the group that stores the catalog. All names with this prefix are reserved.</summary>
    public const string Name = ReservedGroups.Prefix + "groups";

    private const int MaxValueLength = 256;
    private const int MaxSettings = 64;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(5);

    private readonly NodeSettings _settings;
    private readonly ClusterNode _node;
    private readonly KeyValueClient _entries;
    private readonly ILoggingAdapter _log;
    private readonly ConcurrentDictionary<GroupId, IReadOnlyDictionary<string, string>> _created = [];
    private readonly ConcurrentDictionary<GroupId, bool> _isKeyValue = [];

    public GroupCatalog(ReplicationExtension replication, ILoggingAdapter log)
    {
        (_settings, _node, _log) = (replication.Settings, replication.Node, log);
        var group = replication.AddGroup(new GroupId(Name), () => new KeyValueMachine(), AsSystemGroup);
        _entries = new KeyValueClient(group);
        _node.Jobs.Repeat("follow the created groups", Pause, stop => new ClusterTable(group).FollowAsync("", Start, stop));
    }

    public IReadOnlyList<CatalogGroup> Groups => [.. _node.Replication.Groups.Select(Describe).OfType<CatalogGroup>()];

    public CatalogGroup? Find(string name) => Membership.Name.IsValid(name) ? Describe(new GroupId(name)) : null;

    public async Task<(GroupCreation Result, string Error)> CreateAsync(string name, IReadOnlyDictionary<string, string> settings)
    {
        GroupSettings group;
        try
        {
            group = Read(name, settings);
            if (settings.ContainsKey("members"))
                NodeSettings.WithKnownMembers(group, _node.Nodes);
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException)
        {
            return (GroupCreation.Invalid, e.Message.ReplaceLineEndings(" "));
        }

        if (_node.SettingsOf(group.Id) is not null)
            return (GroupCreation.Exists, $"group '{name}' exists already");
        var written = await _entries.PutAsync(Encoding.UTF8.GetBytes(name), JsonSerializer.SerializeToUtf8Bytes(settings), Precondition.IfMissing).ConfigureAwait(false);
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

    private static GroupSettings AsSystemGroup(GroupSettings group) => SlowerWhenLarge(group) with { Placing = Placing.System };

    // Every node is a member, and asks all others in each election time-out until they have started. That would delay a large cluster.
    private static GroupSettings SlowerWhenLarge(GroupSettings group) => group.InitialMembers.Count <= 16 ? group : group with
    {
        HeartbeatInterval = 10 * group.HeartbeatInterval,
        ElectionTimeout = 10 * group.ElectionTimeout,
        KickAfter = 10 * group.KickAfter,
    };

    private CatalogGroup? Describe(GroupId id)
    {
        if (ReservedGroups.Contains(id) || _node.Replication.IsShard(id) || _node.SettingsOf(id) is not { } group)
            return null;
        var given = _created.GetValueOrDefault(id);
        return new CatalogGroup(id, GroupMode.Word(group.Protocol), given is not null, given ?? ImmutableDictionary<string, string>.Empty)
        {
            IsLossy = group.IsLossy,
            Authority = group.Authority,
            IsKeyValue = _isKeyValue.GetOrAdd(id, static (_, group) => group.StateMachine() is KeyValueMachine, group),
        };
    }

    private void Start(string name, ReadOnlyMemory<byte> value)
    {
        try
        {
            var settings = JsonSerializer.Deserialize<Dictionary<string, string>>(value.Span) ?? [];
            var group = Read(name, settings);
            if (_node.SettingsOf(group.Id) is not null)
                return;
            _created[group.Id] = settings;
            _node.AddGroup(group);
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException or JsonException)
        {
            _log.Error("created group '{0}' cannot be started: {1}", name, e.Message.ReplaceLineEndings(" "));
        }
    }

    /// <summary>True when the group has a primary or head. Waits until its nodes have heard of it.</summary>
    private async Task<bool> StartedAsync(GroupId id)
    {
        for (var start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < StartLimit;)
        {
            if (_node.SettingsOf(id) is not null && !(await _node.Connect(id).Operator.LeaderAsync(default).ConfigureAwait(false)).IsNone)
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
        if (_settings.Keyspaces.FirstOrDefault(keyspace => keyspace.Owns(id)) is { } owner)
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

        var hocon = ConfigurationFactory.ParseString(block.Append('}').ToString()).GetValue("settings");
        var (make, with) = ActorsBlock.ReadGroup(name, hocon, _settings.StateMachines);
        return _settings.LaterGroup(id, make, with);
    }
}
