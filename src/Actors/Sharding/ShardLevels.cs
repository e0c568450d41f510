using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Wire;

namespace Actors.Sharding;

/// <summary>The levels of a shard. Its data must not move to a lower level, where an old program could misread it.</summary>
/// <param name="Library">See <see cref="GroupLevel"/>.</param>
/// <param name="Machine">See <see cref="IStateReader.Level"/>.</param>
internal readonly record struct ShardLevels(int Library, int Machine)
{
    public static ShardLevels Of(IStateReader state) => new(state.LibraryLevel, state.Level);

    /// <exception cref="OperationFailedException">The shard does not answer.</exception>
    public static async Task<ShardLevels> OfAsync(IReplicatedGroup shard)
    {
        var reply = await shard.TryQueryAsync(new RangeRead(RangeReadKind.Levels, 0, 0, StateCursor.Start).Encode()).ConfigureAwait(false);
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

    private static OperationFailedException NoAnswer(IReplicatedGroup shard, GroupReply reply) =>
        new(reply.Outcome, $"{shard.Id}: {reply.Error}");
}
