using System.Collections.Concurrent;
using Actors.GroupDirectory;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Sharding;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Starts and ends the created groups and keyspaces on this node, as its copy of the root defines them.</summary>
/// <remarks>It needs no quorum. <see cref="Creations"/> and <see cref="Deletions"/> change the definitions.</remarks>
internal sealed class Catalog
{
    private readonly IGroupHost _self;
    private readonly LocalRoot _local;
    private readonly AbsenceReporter _absences;
    private readonly IDefinitionReader _reader;
    private readonly ILoggingAdapter _log;
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, Definition> _started = [];
    private readonly Dictionary<string, (int Generation, bool IsDeleted)> _followed = [];

    /// <summary>Starts at once. The node must have the groups and keyspaces of its configuration.</summary>
    public Catalog(
        IGroupHost self, ClusterMetadata metadata, Greeter greeter, RetiredDeletions retired, AbsenceReporter absences,
        IDefinitionReader reader, ILoggingAdapter log)
    {
        (_self, _local, _reader, _log) = (self, metadata.Local, reader, log);
        _absences = absences;
        Released = new ReleasedCatalog(self, metadata, StartReleased, log);
        Creations = new Creations(self, metadata, greeter.Keeper, reader);
        Deletions = new Deletions(self, metadata, retired, this);
        greeter.Followed += _ => Follow();
        greeter.Reception.Create = Creations.CreateAsync;
        Follow();
    }

    public IDefinitionReader Reader => _reader;

    public Creations Creations { get; }

    public Deletions Deletions { get; }

    public ReleasedCatalog Released { get; }

    /// <summary>Throws while the root may lack definitions or records of groups.</summary>
    public static void RequireSettled(RootCopy copy, LocalRoot local)
    {
        if (!copy.Cluster.IsSettled)
            throw new OperationFailedException(Outcome.Unavailable, local.WhyWaits);
    }

    /// <summary>The definition from which this node has started a group or keyspace; null for any other.</summary>
    public Definition? Find(string name, bool isKeyspace) => _started.GetValueOrDefault(Definition.KeyOf(name, isKeyspace));

    /// <summary>True when this node has the group or keyspace from its settings or its program.</summary>
    public bool IsConfigured(Definition named)
    {
        lock (_lock)
        {
            return !_started.ContainsKey(named.Key) && (named.IsKeyspace
                ? _self.Replication.Keyspaces.Contains(named.Name)
                : Name.IsValid(named.Name) && _self.SettingsOf(new GroupId(named.Name)) is not null);
        }
    }

    private void Follow()
    {
        lock (_lock)
        {
            var news = _local.Copy.Created.Values
                .Where(each => _followed.GetValueOrDefault(each.Key) != (each.Generation, each.IsDeleted)).ToList();
            news.ForEach(each => _followed[each.Key] = (each.Generation, each.IsDeleted));
            if (news.FindAll(each => each.HasDeleted(generation: 1)) is [_, ..] ended)
                End(ended);
            if (news.Exists(each => each.IsKeyspace))
                _self.AddGroup(_reader.Maps);
            news.FindAll(each => !each.IsDeleted).ForEach(Start);
            KeepMetadataGroups(_local.Copy);
        }
    }

    // These outlive the last keyspace, chain or broadcast group of the program. Otherwise they would block roll-outs and decommissions.
    private void KeepMetadataGroups(RootCopy copy)
    {
        foreach (var id in (GroupId[])[ShardMaps.Group, GroupSettings.Directory, ReplicatedRegister.Views])
        {
            if (_self.Replication.Has(id) || copy.Group(id) is not { } record)
                continue;
            if (!record.Nodes.Contains(_self.Id) && !copy.IsReplacing(record))
                continue;
            _self.AddGroup(id == GroupSettings.Directory
                ? DirectoryMachine.Group(record.Nodes) with { HasDefaultMembers = record.Placing is Placing.System }
                : _reader.Maps with { Id = id });
        }
    }

    private void End(List<Definition> ended)
    {
        foreach (var named in ended.Where(each => each.Successor is null && IsConfigured(each)))
            _log.Error("{0} of the configuration is ignored, because one with this name was deleted: choose another name", named);
        _self.DropDeleted();
        ended.ForEach(each => _started.TryRemove(each.Key, out _));
    }

    private void StartReleased(Definition entry)
    {
        lock (_lock)
        {
            if (!_local.Copy.Created.ContainsKey(entry.Key))
                Start(entry);
        }
    }

    private void Start(Definition created)
    {
        if (IsConfigured(created) || !_started.TryAdd(created.Key, created))
            return;
        try
        {
            var revision = created.FirstRevision;
            if (created.IsKeyspace)
                _self.AddKeyspace(_reader.KeyspaceOf(created) with { Generation = created.Generation, FirstRevision = revision });
            else
                _self.AddGroup(_reader.GroupOf(created) with { Id = created.Group, FirstRevision = revision });
        }
        catch (ArgumentException e)
        {
            _log.Error("created {0} cannot be started: {1}", created, e.Message);
            _absences.NoteUnstartable(created);
        }
    }
}
