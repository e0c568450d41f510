using Actors.Hosting.Monitoring;

namespace Actors.Persistence.Members;

/// <summary>Decides whether the shard regions of a member may work. With two numbers of shards, an entity would run twice.</summary>
/// <remarks>All admitted members agree, so one of them can vouch for a number. Among the others, the oldest decides first.</remarks>
internal static class ShardCountPolicy
{
    /// <summary>After this time as a member, neither a silent member nor a slow join holds the regions up.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Why this process must end; usually null. Of two admitted members that had not heard each other, the younger ends.</summary>
    public static string? Refusal(ProgramReport own, IReadOnlyList<Peer> peers)
    {
        var prevailing = peers.Where(peer => peer is { IsReachable: true, Program.IsAdmitted: true } && (peer.IsOlder || !own.IsAdmitted));
        var lines =
            from peer in prevailing
            from conflict in Conflicts(own, peer)
            select $"the entity '{conflict.Name}' has {conflict.Own} shards here, but {conflict.Other} on {peer.Name}: "
                + $"write shards: {conflict.Other} in AddEntity, or stop all nodes to change the number";
        return lines.FirstOrDefault();
    }

    /// <summary>What a member that is not refused still waits for. Null admits it.</summary>
    /// <param name="isUp">True when Akka has given this member its age. It then knows all older members.</param>
    /// <param name="waited">The time since it has joined.</param>
    public static string? Obstacle(ProgramReport own, IReadOnlyList<Peer> peers, bool isUp, TimeSpan waited)
    {
        var living = peers.Where(peer => peer.IsReachable).ToList();
        var vouched = living.SelectMany(peer => peer.Program is { IsAdmitted: true } program ? program.Entities : []).ToList();
        if (own.Entities.All(entity => vouched.Exists(other => other.Name == entity.Name)))
            return null;
        if (living.Find(peer => peer.IsOlder && Conflicts(own, peer).Any()) is { } rival)
            return $"{rival.Name} starts with another number of shards";
        if (waited >= Timeout)
            return null;
        if (!isUp)
            return "this member is not up yet";
        return living.Find(peer => !peer.HasAnswered) is { } silent ? $"{silent.Name} has not told its number of shards" : null;
    }

    private static IEnumerable<(string Name, int Own, int Other)> Conflicts(ProgramReport own, Peer peer) =>
        from entity in own.Entities
        join other in peer.Program?.Entities ?? [] on entity.Name equals other.Name
        where entity.Shards != other.Shards
        select (entity.Name, entity.Shards, other.Shards);
}
