using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Replication;
using Akka.Event;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Contracts;

/// <summary>Lets a release serve only if it reads the cluster's history right, and ends its process otherwise.</summary>
/// <param name="hostName">The name of the host's application.</param>
internal sealed class ContractFeature(ActorsBuilder declared, IHostApplicationLifetime? host, string? hostName)
    : NodeFeature, IComparesContracts
{
    private static readonly TimeSpan StartInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private HostParts _parts = null!;
    private ILoggingAdapter _log = null!;
    private Lazy<List<Contract>> _own = null!;
    private Lazy<NameSet> _names = null!;
    private StoredNames _stored = null!;
    private ContractAdmission? _admission;
    private volatile MisreadWatch? _watch;
    private volatile LaterMembers? _laterMembers;
    private volatile string? _refusal;
    private long _comparedUpTo;

    public ContractGate Gate { get; } = new();

    private PartialReads PartialReads => declared.Codec.Declared!.PartialReads;

    public IReadOnlyList<Contract> Own => _own.Value;

    public NameSet Names => _names.Value;

    /// <inheritdoc cref="ContractAdmission.RecordedAt"/>
    public long RecordedAt => _admission?.RecordedAt ?? 0;

    public override IEnumerable<StartStep> Steps => [StartStep.In(NodeStage.Store, Prepare), StartStep.In(NodeStage.Replication, Start)];

    public override IEnumerable<FeatureCheck> HealthChecks => [new("contracts", Check)];

    private string Program => DeclaredNames.ProgramOf(hostName, _parts.Plan.Kind, _parts.System.Settings.Config);

    public override string? WhyShutOut(HostParts parts) => _refusal ?? (Gate.IsOpen ? null : Gate.WhyWaits);

    /// <summary>False while a thin client has not compared its contracts with all that a node has recorded.</summary>
    /// <param name="recordedAt">The node's <see cref="RecordedAt"/>.</param>
    public bool MayCall(long recordedAt) =>
        Gate.IsOpen && _refusal is null && (!declared.IsThinClient || Volatile.Read(ref _comparedUpTo) >= recordedAt);

    public string? WhyMisread(IReadOnlyList<KeptContract> kept)
    {
        List<KeptContract> ofApplication = [.. kept.Where(contract => contract.Application == _parts.System.Name)];
        return Contract.WhyMisread(Own, ofApplication) ?? Names.WhyOrphaned(ofApplication);
    }

    /// <summary>Called once for an entity that is a persistent actor, with the format of its persistence ids.</summary>
    public void NoteIds(string entity, string format) => _stored.Note(NameSet.RowOfIds(_parts.System.Name, Program, entity, format));

    public void NoteStored(string name, StoredIn place) => _stored.Note(name, place);

    public void NoteRead(string name, ReadOnlyMemory<byte> json) => _watch?.Check(name, json);

    public void RequireWhole(object value) => PartialReads.RequireWhole(value);

    private void Prepare(HostParts parts)
    {
        _parts = parts;
        _log = Logging.GetLogger(parts.System, typeof(ContractFeature));
        var contracts = new DeclaredContracts(declared, parts.Plan.Settings, parts.FeatureGroups, () => parts.Host.GroupKeys, _log);
        _own = new(contracts.All);
        _names = new(() => DeclaredNames.Of(declared, contracts.Machines, Program));
        _stored = new StoredNames(parts.System.Name, declared.Codec.Declared!.Types.Select(type => type.Name));

        // A node in memory has no history of other releases.
        if (parts.Plan.Kind is NodeKind.Test)
            Gate.Open();
    }

    // The constructors of state machines may wait for this start, so the jobs leave its thread.
    private void Start(HostParts parts)
    {
        var node = parts.Host.Node;
        if (node is DiskNode { Root: null })
            Gate.Open();
        if (!Gate.IsOpen)
            node.Jobs.Start("compare the contracts", stop => Task.Run(() => CompareAsync(node, stop), stop));
    }

    private async Task CompareAsync(ClusterNode node, CancellationToken stop)
    {
        try
        {
            await (declared.IsThinClient ? FollowAsync(stop) : AdmitAsync(node, stop)).ConfigureAwait(false);
        }
        catch (UnsupportedTypeException e)
        {
            End(e.Message);
        }
    }

    private async Task AdmitAsync(ClusterNode node, CancellationToken stop)
    {
        TypeLosses.RequireComparersKept(Own, declared);
        _watch = new MisreadWatch(Own, _log);
        _laterMembers = new LaterMembers(Own, _parts.System.Name, () => node.Metadata, node.Time);
        Gate.LaterMembers = _laterMembers;
        PartialReads.LaterMembers = _laterMembers;
        var plugins = new PluginSettings(_parts.System.Settings.Config);
        List<string> journals = [.. plugins.Ids.Select(plugins.GroupOf).Distinct().SelectMany(plugins.NamesOf)];
        _admission = new ContractAdmission(node, _parts.System.Name, Own, Names, Gate)
        {
            FindUnrecorded = new NamesInJournal(node, _parts.System.Name, declared, journals).FindAsync,
        };
        if (await _admission.RunAsync(stop).ConfigureAwait(false) is { } refusal)
            Refuse(refusal);
        else
            node.Jobs.Repeat("record the stored names", Interval, ended => _stored.RecordAsync(node, ended));
    }

    // A thin client records nothing. It compares again whenever the nodes have recorded more.
    private async Task FollowAsync(CancellationToken stop)
    {
        var client = _parts.Client.Client;
        var own = Own;
        for (; _refusal is null; await Task.Delay(Gate.IsOpen ? Interval : StartInterval, stop).ConfigureAwait(false))
        {
            if (client.View is not { HasCaughtUp: true, Copy: var copy } || copy.Cursor == _comparedUpTo)
                continue;
            if (Contract.WhyMisread(own, ContractAdmission.KeptIn(copy, _parts.System.Name), isReader: true) is { } refusal)
            {
                Refuse(refusal);
                return;
            }

            Volatile.Write(ref _comparedUpTo, copy.Cursor);
            Gate.Open();
        }
    }

    private void Refuse(string refusal)
    {
        var plan = _parts.Plan;
        End(plan.Kind is NodeKind.Development
            ? $"{refusal}; to begin without the old data, delete {Path.GetFullPath(plan.Settings!.DataDirectory)}"
            : refusal);
    }

    private void End(string refusal)
    {
        _refusal = refusal;
        _parts.Refusal.End(host, _log, refusal);
    }

    private HealthCheckResult Check(HostParts parts)
    {
        if (WhyShutOut(parts) is { } why)
            return HealthCheckResult.Unhealthy(why);
        var flaw = declared.IsThinClient ? null : _stored.WhyIncomplete(parts.Host.Node.Metadata) ?? _laterMembers?.WhyWorkWaits();
        return flaw is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(flaw);
    }
}
