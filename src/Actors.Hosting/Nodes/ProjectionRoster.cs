using System.Collections.Concurrent;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using static Actors.Replication.Operations.GroupOperator;

namespace Actors.Hosting.Projections;

/// <summary>Records in the root which projections this node's program has. Missing beats could also come from a stopped node.</summary>
internal sealed class ProjectionRoster(LocalRoot local, RootTable table, RetiredDeletions deletions, ReplicationHandle groups)
{
    /// <summary>The stored name of the state machine that gives the slices of all projections to nodes.</summary>
    public const string ControlMachine = "Actors.Hosting.Projections.ProjectionControl";

    public static readonly GroupId ControlGroup = new("projections");

    private const string Prefix = "projections/";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentQueue<string> _names = [];

    /// <summary>True when the last projection has left the program, and the group of all projections with it.</summary>
    public bool IsControlRetired => RetiredGroup.In(local.Copy).Exists(each => each.Has(ControlGroup));

    public static RootRow RowOf(NodeCard run, IReadOnlyCollection<string> projections) => new(Prefix + run.Name, RootFields.Encode(w =>
    {
        w.Part(run.WithoutDetails(), card => card.Write(w));
        w.List(projections, w.Text);
    }));

    public void Add(string projection) => _names.Enqueue(projection);

    /// <summary>Call it when the program has added its projections.</summary>
    public void Start(Jobs jobs)
    {
        var row = RowOf(local.Card, _names);
        jobs.Repeat("record the projections of the program", Pause, _ =>
            IsDue(local.Copy) ? table.ChangeAsync(copy => IsDue(copy) ? [row] : []) : Task.CompletedTask);

        bool IsDue(RootCopy copy) => local.Refusal is null && copy.IsLastStart(local.Card) && IsMissing(copy);

        bool IsMissing(RootCopy copy) => copy.Cluster.IsSettled && ControlIn(copy) is not null && !copy.Has(row);
    }

    /// <summary>Throws unless all programs lack the projection.</summary>
    /// <param name="workers">The nodes that have sent a beat for it lately. Client nodes are known only by that.</param>
    public async Task RequireRetiredAsync(string name, IReadOnlyList<string> workers, TimeProvider time)
    {
        for (var start = time.GetTimestamp(); ; await Task.Delay(Pause, time).ConfigureAwait(false))
        {
            var copy = await table.ReadAsync().ConfigureAwait(false);
            Catalog.RequireSettled(copy, local);
            var has = copy.Nodes.Keys.Where(node => !copy.IsGone(node)).ToLookup(node => NamesOf(copy, node)?.Contains(name), Text);
            if (has[true].Any())
                throw Refused($"projection '{name}' stays: it is still in the program of {string.Join(", ", has[true])}");
            var awaited = has[null].Intersect(ControlIn(copy)?.Nodes.Select(Text) ?? []).Union(workers.Except(has[false])).ToList();
            if (awaited.Count == 0)
                return;
            if (time.GetElapsedTime(start) > RetiredDeletions.ReportTimeout)
                throw Refused($"projection '{name}' is not retired: start {string.Join(", ", awaited)} with a program that lacks it");
        }

        static string Text(NodeId node) => node.Value;
    }

    /// <summary>Deletes the group of a projection into a state machine. False when there is none, or the program still adds it.</summary>
    public async Task<bool> DeleteGroupAsync(string name)
    {
        var plan = new DeletionPlan(name, IsKeyspace: false);
        if (RetiredDeletions.Find(local.Copy, plan) is null || groups.Has(new GroupId(name)))
            return false;
        await deletions.DeleteAsync(plan).ConfigureAwait(false);
        return true;
    }

    private static PlaceRecord? ControlIn(RootCopy copy) => copy.Group(copy.PresentOf(ControlGroup));

    /// <summary>Null when the node has said nothing since its last start.</summary>
    private static string[]? NamesOf(RootCopy copy, NodeId node) => copy.Rows.TryGetValue(Prefix + node, out var row)
        ? RootFields.Decode(row.Value, (ref r) => copy.IsLastStart(RootFields.Decode(r.Block(), NodeCard.Read)) ? r.Texts() : null)
        : null;
}
