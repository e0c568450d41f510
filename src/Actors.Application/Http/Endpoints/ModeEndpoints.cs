using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The settings of a group that can change while it runs.</summary>
internal sealed record ModeEntry(string Protocol, string Commit, string Authority, string Reads)
{
    public static ModeEntry Of(GroupMode mode) => new(GroupMode.Word(mode.Protocol), GroupMode.Word(mode.Commit), GroupMode.Word(mode.Authority), GroupMode.Word(mode.Reads));

    public override string ToString() => $"protocol = {Protocol}, commit = {Commit}, authority = {Authority}, reads = {Reads}";
}

/// <summary>The work of one member since its replica started, and the round trip to it.</summary>
internal sealed record MemberLoad(string Node, double RoundTripMs, long AppliedIndex, long EntryBytes, long Reads, long Syncs, double SyncMs);

/// <summary>
/// The answer of <c>GET /v1/groups/{group}/load</c>. Round trips begin at <paramref name="Node"/>. The leader is the first member.
/// </summary>
internal sealed record LoadDocument(string Node, long Epoch, ModeEntry Mode, IReadOnlyList<MemberLoad> Members);

/// <summary>Changes the mode of a group, and reports the load by which an operator chooses one.</summary>
internal static class ModeEndpoints
{
    private const int RoundTrips = 3;
    private static readonly TimeSpan StatusPatience = TimeSpan.FromSeconds(1);

    public static async Task ChangeAsync(HttpContext context, IClusterAdmin admin, GroupId group)
    {
        var query = new Query(context, "protocol", "commit", "authority", "reads");
        var change = new ModeChange(Setting<Protocol>(query, "protocol"), Setting<CommitRule>(query, "commit"), Setting<ViewAuthority>(query, "authority"), Setting<ReadGuard>(query, "reads"));
        if (change == new ModeChange())
            throw new ProblemException(Problem.BadParameter("protocol", "is missing: give at least one of protocol, commit, authority and reads"));
        await admin.ChangeAsync(group, change, context.RequestAborted).OrConflict("not-changed");
        var mode = (await admin.StatusAsync(group, context.RequestAborted)).MaxBy(replica => replica.Epoch)?.Mode
            ?? throw new ProblemException(new Problem(504, "no-answer", $"group '{group}' has changed, and no replica has answered since"));
        await context.AnswerAsync(ModeEntry.Of(mode));
    }

    // The shortest of a few round trips is the one with the least time in queues.
    public static async Task LoadAsync(HttpContext context, IReplication replication, GroupId group)
    {
        _ = new Query(context);
        var answers = new List<ReplicaStatus>();
        for (var i = 0; i < RoundTrips; i++)
            answers.AddRange(await replication.StatusAsync(group, StatusPatience));
        var leader = answers.Where(replica => replica is { Role: ReplicaRole.Primary or ReplicaRole.Head, Mode: not null }).MaxBy(replica => replica.Epoch)
            ?? throw new ProblemException(new Problem(503, "unavailable", $"group '{group}' has no leader that reports its load") { RetryAfter = 1 });
        var members =
            from node in leader.Members.OrderBy(node => node != leader.Node)
            join answer in answers on node equals answer.Node into its
            where its.Any()
            let last = its.Last()
            select new MemberLoad(node.Value, its.Min(one => one.RoundTrip).TotalMilliseconds, last.AppliedIndex, last.Load.EntryBytes, last.Load.Reads, last.Load.Syncs, last.Load.SyncTime.TotalMilliseconds);
        await context.AnswerAsync(new LoadDocument(replication.Node.Value, leader.Epoch.Value, ModeEntry.Of(leader.Mode!), [.. members]));
    }

    private static T? Setting<T>(Query query, string name) where T : struct, Enum
    {
        var values = Enum.GetValues<T>().ToDictionary(value => GroupMode.Word(value));
        return query.Has(name) ? values[query.OneOf(name, [.. values.Keys])] : null;
    }
}
