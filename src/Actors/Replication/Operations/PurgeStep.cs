using Actors.Wire;

namespace Actors.Replication.Operations;

/// <summary>The reply to one <see cref="OperationKind.Purge"/>. Each step shortens the stored replies of some idempotency tokens.</summary>
/// <param name="Point">After the last step: its entry. Each replica then erases what was deleted before it. Otherwise null.</param>
/// <param name="Next">The content of the next step; empty after the last one.</param>
internal readonly record struct PurgeStep(PurgePoint? Point, ReadOnlyMemory<byte> Next)
{
    /// <summary>A step reads so many tokens, so that other entries need not wait long.</summary>
    public const int Tokens = 2_000;

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>True when the next step can do more only after some time.</summary>
    public bool Waits { get; init; }

    public void Write(ByteWriter writer)
    {
        writer.Block(Next.Span);
        Point?.Write(writer);
        if (Waits)
            writer.Bool(true);
    }

    public static PurgeStep Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var next = reader.Block();
        return new PurgeStep(next.IsEmpty ? PurgePoint.Read(ref reader) : null, next) { Waits = reader.Remaining > 0 && reader.Bool() };
    }
}

/// <summary>A state machine that keeps deleted data in its state for a while. A purge ends that time.</summary>
internal interface IKeepsDeletedData
{
    /// <param name="cursor">The <see cref="PurgeStep.Next"/> of the step before; empty at first.</param>
    /// <returns>Null when nothing is left that was deleted before the purge.</returns>
    PurgeStep? Purge(ReadOnlySpan<byte> cursor, ApplyContext context);

    /// <summary>Says what would keep the data that this command deletes, and how to end that. Usually null.</summary>
    string? WhyKept(ReadOnlySpan<byte> command, IStateReader state);
}

/// <summary>The entry that completed the last purge of a group. It is part of the state, so a replica that was away learns of it.</summary>
/// <param name="Index">The index of the entry; 0 before the first purge.</param>
/// <param name="Revision">The revision at that entry.</param>
internal readonly record struct PurgePoint(long Index, long Revision)
{
    public void Write(ByteWriter writer)
    {
        writer.Int64(Index);
        writer.Int64(Revision);
    }

    public static PurgePoint Read(ref ByteReader reader) => new(reader.Int64(), reader.Int64());
}

/// <summary>The one node that may write its files again for a paced purge. It is part of the state.</summary>
/// <param name="Node">Empty for none.</param>
/// <param name="Index">The entry that has given the turn. A node that has failed tries again in its next turn.</param>
internal sealed record PurgeTurn(string Node, long Index);
