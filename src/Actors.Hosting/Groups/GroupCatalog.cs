using System.Collections.Immutable;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>Starts the <see cref="Catalog"/> of a node, and offers it to the application.</summary>
internal sealed class GroupCatalog : IGroupCatalog
{
    private static readonly IReadOnlyDictionary<string, string> NoSettings = ImmutableDictionary<string, string>.Empty;

    private readonly DiskNode _node;
    private readonly DefinitionReader _reader;
    private readonly Catalog? _catalog;

    public GroupCatalog(DiskNode node, NodeSettings settings, DefinitionReader reader, ILoggingAdapter log)
    {
        _node = node;
        _reader = reader;
        _catalog = node.Root is null ? null : node.StartCatalog(_reader, log);
        _catalog?.Released.StartIfNeeded(_reader.ReleasedGroup, isExpected: settings.IsWholeNode);
    }

    public IReadOnlyList<CatalogGroup> Groups => [.. _node.Replication.Groups.Select(Describe).OfType<CatalogGroup>()];

    public IReadOnlyList<CatalogKeyspace> Keyspaces =>
    [
        .. from name in _node.Replication.Keyspaces
           let given = _catalog?.Find(name, isKeyspace: true)?.Settings
           select new CatalogKeyspace(name, given is not null, given ?? NoSettings),
    ];

    private Catalog Catalog => _catalog ?? throw new OperationFailedException(
        Outcome.Unavailable, $"actors.nodes names more than {RootRules.MaxNodes} nodes, so nothing can be created or deleted");

    public CatalogGroup? Find(string name) => Name.IsValid(name) ? Describe(new GroupId(name)) : null;

    public Task<(GroupCreation Result, string Error)> TryCreateAsync(string name, IReadOnlyDictionary<string, string> settings) =>
        CreateAsync(new Definition(name, IsKeyspace: false, settings.ToDictionary()));

    public Task<(GroupCreation Result, string Error)> TryCreateKeyspaceAsync(string name, IReadOnlyDictionary<string, string> settings) =>
        CreateAsync(new Definition(name, IsKeyspace: true, settings.ToDictionary()));

    public Task<DeletionPlan> PlanDeletionAsync(string name, bool isKeyspace, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Catalog.Deletions.PlanAsync(name, isKeyspace).WaitAsync(cancellation);
    }

    public Task DeleteAsync(DeletionPlan plan, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(plan?.Name, nameof(plan));
        cancellation.ThrowIfCancellationRequested();
        return Catalog.Deletions.DeleteAsync(plan).WaitAsync(cancellation);
    }

    private async Task<(GroupCreation Result, string Error)> CreateAsync(Definition wanted)
    {
        try
        {
            if (!wanted.IsKeyspace && wanted.Settings.ContainsKey("members"))
                NodeSettings.WithKnownMembers(_reader.GroupOf(wanted), _node.Nodes, _node.Root is { Settings.IsOpen: true });
            var waiting = await Catalog.Creations.CreateAsync(wanted).ConfigureAwait(false);
            return (waiting.Length == 0 ? GroupCreation.Created : GroupCreation.Waiting, waiting);
        }
        catch (Exception e) when (e is ConfigurationException or ArgumentException)
        {
            return (GroupCreation.Invalid, e.Message.ReplaceLineEndings(" "));
        }
        catch (OperationFailedException e)
        {
            return (e.Outcome switch
            {
                Outcome.Failed => GroupCreation.Exists,
                Outcome.Unknown => GroupCreation.Unknown,
                _ => GroupCreation.Unavailable,
            }, e.Message);
        }
    }

    private CatalogGroup? Describe(GroupId id)
    {
        if (ReservedGroups.Contains(id) || _node.Replication.IsShard(id) || _node.SettingsOf(id) is not { } group)
            return null;
        var given = _catalog?.Find(id.Value, isKeyspace: false)?.Settings;
        var descriptor = _node.DescriptorOf(id);
        return new CatalogGroup(id, GroupMode.Word(group.Protocol), given is not null, given ?? NoSettings)
        {
            IsLossy = group.IsLossy,
            Authority = group.Authority,
            IsKeyValue = descriptor is { HasKeys: true },
            HasLeases = descriptor is { HasLeases: true },
            IsTyped = Typed.StateInspector.CanInspect(descriptor?.MachineType),
        };
    }
}
