using System.Text;
using Actors.Clustering;
using Actors.Hosting.Configuration;
using Actors.Hosting.Projections;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Typed;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Hosting;

/// <summary>Checks the settings of a created group or keyspace as in a configuration file.</summary>
internal sealed class DefinitionReader(NodeSettings node) : IDefinitionReader
{
    private const int MaxValueLength = 256;
    private const int MaxSettings = 64;

    public IReadOnlyList<FeatureGroup> Features { get; init; } = [];

    public IEnumerable<Func<IStateMachine>> JournalMachines { get; init; } = [];

    public GroupSettings Maps => node.Maps;

    /// <summary>For the <see cref="ReleasedCatalog"/>. All nodes were its members, so it is slower in a large cluster.</summary>
    public GroupSettings ReleasedGroup() => node.LaterGroup(ReleasedCatalog.Group, () => new KeyValueMachine(), group =>
    {
        var slower = group.InitialMembers.Count <= 16 ? 1 : 10;
        return group with
        {
            Placing = Placing.System,
            HeartbeatInterval = slower * group.HeartbeatInterval,
            ElectionTimeout = slower * group.ElectionTimeout,
            KickAfter = slower * group.KickAfter,
        };
    });

    public GroupSettings GroupOf(Definition definition) => Read(definition, block =>
    {
        var id = new GroupId(definition.Name);
        if (node.Keyspaces.FirstOrDefault(keyspace => keyspace.Owns(id)) is { } owner)
            throw new ArgumentException($"group name '{id}' belongs to keyspace '{owner.Name}': choose another name");
        var (make, with) = ActorsBlock.ReadGroup(definition.Name, block, MachinesFor(definition));
        return (definition.Founders.Count == 0 ? node : node with { DefaultMembers = definition.Founders }).LaterGroup(id, make, with);
    });

    public KeyspaceSettings KeyspaceOf(Definition definition) =>
        Read(definition, block => node.LaterKeyspace(definition.Name, block, MachinesFor(definition)));

    public string? NameOf(string stateMachine) => stateMachine switch
    {
        MachineNames.KeyValue => ActorsBlock.KeyValue,
        MachineNames.Leases => Persistence.LeaseMachine.Name,
        _ => node.StateMachines.FirstOrDefault(named => MachineNames.Of(named.Value()).Accepts(stateMachine)).Key,
    };

    public string? NameForCopyOf(string stateMachine) => MachineInCode(SettingFor(stateMachine)) is null ? null : SettingFor(stateMachine);

    public bool AddsLater(string group) => Features.Any(feature => feature.Name == group);

    public bool IsOfProjection(string group, string stateMachine, byte[] lastKey) =>
        stateMachine == ProjectionRoster.ControlMachine || ProjectedState.IsOffsetOf(group, lastKey);

    /// <summary>The name of a state machine, with only the characters that a setting may have.</summary>
    private static string SettingFor(string stateMachine) =>
        string.Concat(MachineNames.WithoutVersions(stateMachine).Take(MaxValueLength).Select(c => IsPlain(c) ? c : '_'));

    private static bool IsPlain(char c) => char.IsAsciiLetterOrDigit(c) || c is ' ' or '.' or ',' or '-' or '_';

    private IReadOnlyDictionary<string, Func<IStateMachine>> MachinesFor(Definition definition)
    {
        var name = definition.Settings.GetValueOrDefault("state-machine", ActorsBlock.KeyValue);
        var isRegistered = name is ActorsBlock.KeyValue or Persistence.LeaseMachine.Name || node.StateMachines.ContainsKey(name);
        return !isRegistered && MachineInCode(name) is { } make
            ? new Dictionary<string, Func<IStateMachine>> { [name] = make }
            : node.StateMachines;
    }

    // Former names count, so a copy survives the renaming of its class.
    private Func<IStateMachine>? MachineInCode(string setting) => node.Groups
        .Where(group => !ReservedGroups.Contains(group.Id)).Select(group => group.StateMachine)
        .Concat(node.Keyspaces.Select(keyspace => keyspace.StateMachine))
        .Concat(JournalMachines)
        .FirstOrDefault(make => MachineNames.Of(make()).All.Select(SettingFor).Contains(setting));

    private static T Read<T>(Definition definition, Func<HoconValue, T> read)
    {
        try
        {
            return read(BlockOf(definition));
        }
        catch (ConfigurationException e)
        {
            throw new ArgumentException(e.Message.ReplaceLineEndings(" "), e);
        }
    }

    // The settings come from a client, so no character may have a meaning in HOCON.
    private static HoconValue BlockOf(Definition definition)
    {
        if (definition.Settings.Count > MaxSettings)
            throw new ArgumentException($"{definition.Settings.Count} settings are too many: at most {MaxSettings}");
        var (block, path) = (new StringBuilder("settings {\n"), $"actors.{Definition.KindOf(definition.IsKeyspace)}s.{definition.Name}");
        foreach (var (key, value) in definition.Settings)
        {
            if (key.Length is 0 or > MaxValueLength || !key.All(c => char.IsAsciiLetterLower(c) || c == '-'))
                throw new ArgumentException($"'{key}' is not a setting: write such as commit=majority");
            if (value is not { Length: > 0 and <= MaxValueLength } || !value.All(IsPlain))
                throw new ArgumentException($"{path}.{key}: the value may have only letters, digits, spaces and . , - _");
            var items = value.Split(',').Select(item => $"\"{item.Trim()}\"");
            block.Append(key).Append(" = ").AppendLine(key is "members" or "on" ? $"[{string.Join(", ", items)}]" : $"\"{value}\"");
        }

        return ConfigurationFactory.ParseString(block.Append('}').ToString()).GetValue("settings");
    }
}
