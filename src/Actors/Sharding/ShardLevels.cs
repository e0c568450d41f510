using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The levels of a shard. Its data must not move to a lower level, where an old program could misread it.</summary>
/// <param name="Library">See <see cref="GroupLevel"/>.</param>
/// <param name="Machine">See <see cref="IStateReader.Level"/>.</param>
internal readonly record struct ShardLevels(int Library, int Machine)
{
    /// <summary>Assumed for the target of a released mover, which compares nothing. So it moves no data of a later library.</summary>
    public static readonly ShardLevels OfReleasedMover = new(GroupLevel.Backups, byte.MaxValue);

    /// <summary>Assumed for a shard that cannot name its levels. The library stores the same data at all these levels.</summary>
    private static readonly ShardLevels BeforeDescribe = new(GroupLevel.Modes, GroupLevel.First);

    public static ShardLevels Of(IStateReader state) => new(state.LibraryLevel, state.Level);

    /// <exception cref="OperationFailedException">The shard does not answer.</exception>
    public static async Task<ShardLevels> OfAsync(IReplicatedGroup shard)
    {
        var reply = await shard.TryQueryAsync(new RangeRead(RangeReadKind.Levels, 0, 0, StateCursor.Start).Encode()).ConfigureAwait(false);
        if (reply.Outcome is Outcome.Failed && shard is GroupHandle released)
            return await DescribeAsync(released).ConfigureAwait(false);
        var reader = new ByteReader(reply.Outcome is Outcome.Ok ? reply.Payload : throw NoAnswer(shard, reply));
        return Read(ref reader);
    }

    public static ShardLevels Read(ref ByteReader reader) => new(reader.Byte(), reader.Byte());

    public byte[] Encode() => [(byte)Library, (byte)Machine];

    public bool IsBelow(ShardLevels other) => Library < other.Library || Machine < other.Machine;

    /// <summary>Says why a shard at these levels cannot take the data of <paramref name="source"/>.</summary>
    public string WhyBelow(ShardLevels source, GroupId shard)
    {
        var (what, own, needed) = Library < source.Library
            ? ("library", Library, source.Library)
            : ("state machine", Machine, source.Machine);
        return $"{shard} is at level {own} of the {what}, and the data needs level {needed}: all its nodes must be up and upgraded";
    }

    // A released leader does not know the query.
    private static async Task<ShardLevels> DescribeAsync(GroupHandle shard)
    {
        var reply = await shard.Operations.SubmitAsync(Operation.Describe(looksForKeys: false), null).ConfigureAwait(false);
        if (reply.Outcome is Outcome.Failed)
            return BeforeDescribe;
        var facts = reply.Outcome is Outcome.Ok ? StateFacts.Of(reply) : throw NoAnswer(shard, reply);
        return new ShardLevels(facts.Level, facts.MachineLevel);
    }

    private static OperationFailedException NoAnswer(IReplicatedGroup shard, GroupReply reply) =>
        new(reply.Outcome, $"{shard.Id}: {reply.Error}");
}
