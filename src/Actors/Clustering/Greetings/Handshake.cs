using Actors.Wire;

namespace Actors.Clustering;

/// <summary>What a node says to a process that greets it.</summary>
internal enum Verdict : byte
{
    /// <summary>It has not decided. A request has this value too.</summary>
    Pending,

    /// <summary>It takes the process for the node of that name.</summary>
    Admitted,

    /// <summary>Another process has answered under that name since this one started.</summary>
    Duplicate,

    /// <summary>Its root has recorded a start of the node that the process does not have.</summary>
    Diverged,
}

/// <summary>The part of a <see cref="Greeting"/> that tells a node that has moved from a clone.</summary>
/// <param name="ClusterId">Counts in place of <see cref="Greeting.Id"/>, which is zero from a sender that is not admitted yet.</param>
/// <param name="Starts">See <see cref="Admission.Lineage"/>.</param>
internal sealed record Handshake(UInt128 ClusterId, IReadOnlyList<long> Starts)
{
    public Verdict Verdict { get; init; }

    /// <summary>The other process of <see cref="Verdict.Duplicate"/> and <see cref="Verdict.Diverged"/>.</summary>
    public NodeCard? Rival { get; init; }

    public static Handshake Read(ref ByteReader r) => new(r.UInt128(), r.List((ref each) => each.Int64()))
    {
        Verdict = r.Word<Verdict>(),
        Rival = r.Part(NodeCard.Read),
    };

    public void Write(ByteWriter w)
    {
        w.UInt128(ClusterId);
        w.List(Starts, w.Int64);
        w.Byte((byte)Verdict);
        w.Part(Rival, card => card.Write(w));
    }
}
