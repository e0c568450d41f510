using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>The first effect of a group or shard key, as the leader has read it. A handler may claim it.</summary>
/// <param name="Version">A hash of its row. Only the first claim with this version succeeds.</param>
/// <param name="Id">The same in each attempt.</param>
/// <param name="Attempts">The number of earlier claims by handlers.</param>
internal sealed record EffectOffer(long Version, UInt128 Id, int Attempts, byte[] Value)
{
    /// <summary>The application's own key.</summary>
    public string? Key { get; init; }

    public string ShardKey { get; init; } = "";

    /// <summary>True for an effect of an earlier level. Its id is unique only together with its group's name.</summary>
    public bool IsLegacy { get; init; }

    public StoredTrace Trace { get; init; }

    /// <summary>For the effect of a projection, the context of its event's request as JSON. Otherwise empty.</summary>
    public string CallerContext { get; init; } = "";
}

/// <summary>The content of a handler's step.</summary>
/// <param name="Claim">A random number that is not 0. A step counts only while the effect has this claim.</param>
/// <param name="Time">How long the claim lasts from now on, or the pause after a failure.</param>
/// <param name="Detail">See <see cref="StepKind"/>.</param>
internal readonly record struct EffectStep(long Claim, TimeSpan Time, ReadOnlyMemory<byte> Detail)
{
    /// <summary>A result must fit a batch of steps, as a message does.</summary>
    public const int MaxResultBytes = 32_000;

    /// <summary>This pause parks the effect. No setting allows it, and an earlier level takes it as a pause of 24 days.</summary>
    public static readonly TimeSpan UntilOperator = TimeSpan.FromMilliseconds(int.MaxValue);

    public static EffectStep Decode(ReadOnlyMemory<byte> bytes)
    {
        var r = new ByteReader(bytes);
        return new(r.Int64(), TimeSpan.FromMilliseconds(Math.Max(0, r.Int32())), r.Block());
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(16 + Detail.Length);
        w.Int64(Claim);
        w.Int32((int)Time.TotalMilliseconds);
        w.Block(Detail.Span);
        return w.ToArray();
    }
}
