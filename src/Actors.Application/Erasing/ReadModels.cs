using Actors.Clustering;
using Actors.EntityRuntime;
using Actors.Hosting.Projections;
using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Actors.Persistence.Members;
using Actors.Persistence.Projections;

namespace Actors.Erasing;

/// <summary>Something that has not confirmed an erasure.</summary>
/// <param name="Line">Says what it is, and what helps.</param>
/// <param name="MayPass">True when it may confirm by itself within moments.</param>
internal sealed record Holder(string Line, bool MayPass)
{
    public bool IsProjection { get; init; }
}

/// <summary>Finds the projections of the cluster that may still have the data of an erased entity.</summary>
/// <param name="plugin">The journal of the entities.</param>
/// <param name="declared">The projections of this program. The roles of the members tell about the others.</param>
internal sealed class ReadModels(
    ClusterNode node, string plugin, IReadOnlyList<IDeclaresProjection> declared, IReadOnlyCollection<HostedClass> entities,
    ErasureRoles roles, ProjectionAdmins admins)
{
    private readonly Lazy<HashSet<string>> _handling =
        new(() => [.. declared.Where(ErasureCode.HandlesErasures).Select(projection => projection.ProjectionName)]);

    /// <summary>Reads the offsets once. The result gives the holders of an erasure in the group with that index.</summary>
    /// <exception cref="Replication.Operations.OperationFailedException">The group <c>projections</c> does not answer.</exception>
    public async Task<Func<OpenErasure, int, IEnumerable<Holder>>> ReadAsync(CancellationToken stop)
    {
        var records = FindAdmin() is { } admin ? await admin.RecordsAsync(stop).ConfigureAwait(false) : [];
        records.RemoveAll(each => Source.PluginIn(each.Record.Shape.Source) != plugin);
        return (erasure, group) => records.Select(each => HolderOf(each.Name, each.Record, erasure, group)).OfType<Holder>()
            .Select(holder => holder with { IsProjection = true });
    }

    private static Holder? BehindOf(string name, ProjectionRecord record, OpenErasure erasure, int group)
    {
        var slice = record.Slices[IdSlice.Of(erasure.Id, record.Slices.Length).Index];
        var offset = slice.Report?.Offset is [_, ..] reported ? reported : record.Start;
        var place = offset is [_, ..] ? SliceOffset.Parse(offset).Places.ElementAtOrDefault(group) : 0;
        if (place >= erasure.Place && !record.IsClearing)
            return null;
        var task = record.TaskOf(slice);
        var mayPass = task is ProjectionState.Running or ProjectionState.Clearing;
        var state = mayPass ? "is behind" : $"is {task.ToString().ToLowerInvariant()}";
        return new Holder($"projection '{name}' {state}, and has not forgotten an erased entity: see 'actors projections'", mayPass);
    }

    // Only the programs with a projection have that group. The application may have another one with its name.
    private ProjectionAdmin? FindAdmin()
    {
        var isOfOtherProgram = node.DescriptorOf(ProjectionControl.Group) is null
            && node.Root?.Local.Copy.Group(ProjectionControl.Group) is not null;
        return isOfOtherProgram ? admins.Of(node.ClientOf(ProjectionControl.Group), node.Time) : admins.Find();
    }

    private Holder? HolderOf(string name, ProjectionRecord record, OpenErasure erasure, int group)
    {
        var own = declared.FirstOrDefault(projection => projection.ProjectionName == name);
        var isImpersonal = own is null ? roles.IsImpersonal(name) : ErasureCode.IsImpersonal(own);
        var isOfOtherClass = own?.Entity is { } type && entities.All(each => each.Class.Type != type || each.IdIn(erasure.Id) is null);
        if (isImpersonal || isOfOtherClass)
            return null;
        if (own is null && roles.FindReader(name) is null)
            return new Holder($"no running program handles erasures in projection '{name}': start one, or delete it", MayPass: false);
        if (own is not null && !_handling.Value.Contains(name))
            return new Holder($"projection '{name}' does not handle EntityErased: add that, and rebuild it", MayPass: false);
        return BehindOf(name, record, erasure, group);
    }
}
