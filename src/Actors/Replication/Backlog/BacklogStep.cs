using Actors.Wire;

namespace Actors.Replication.Backlog;

/// <summary>The kind of a <see cref="BacklogStep"/>. The numbers are in logs, so they stay.</summary>
internal enum StepKind : byte
{
    /// <summary>Fires the timer, if it is due at <see cref="BacklogStep.Reached"/>.</summary>
    Fire = 1,

    /// <summary>To the target of a message. The key is <see cref="Destination.Space"/>.</summary>
    Deliver = 2,

    /// <summary>The target has applied the message.</summary>
    Confirm = 3,

    /// <summary>The target has refused the message. The content is the reason.</summary>
    Return = 4,

    /// <summary>The message has no target. The content is the reason.</summary>
    Park = 5,

    /// <summary>An operator lets a paused or parked row run.</summary>
    Run = 6,

    /// <summary>An operator gives up the message, timer or effects.</summary>
    Drop = 7,

    /// <summary>A handler takes an effect. This and the next three have an <see cref="EffectStep"/>. The detail is the version.</summary>
    Claim = 8,

    /// <summary>The call of an effect still runs. The detail may say why its result waits.</summary>
    Renew = 9,

    /// <summary>The effect is carried out. The detail is a command, or empty.</summary>
    Complete = 10,

    /// <summary>The call of an effect has failed. The detail is the reason.</summary>
    Fail = 11,

    /// <summary>To the target of an idle channel. It answers with <see cref="Outcome.Failed"/> once it has forgotten the channel.</summary>
    /// <remarks>An earlier level answers each unknown step with <see cref="Outcome.Ok"/>.</remarks>
    Forget = 12,

    /// <summary>The target has forgotten the channel. The content is that of <see cref="Forget"/>.</summary>
    Close = 13,

    /// <summary>The target has answered with <see cref="StepResult.Stale"/>. The content is its floor.</summary>
    Restamp = 14,

    /// <summary>An operator returns a message to its sender.</summary>
    Recall = 15,

    /// <summary>Continues the <see cref="BacklogSweep"/>.</summary>
    Sweep = 16,
}

/// <summary>A change of one row of the backlog. An entry has many steps, and each is applied like a command of its own.</summary>
internal readonly record struct BacklogStep(StepKind Kind, byte[] Key, ReadOnlyMemory<byte> Content = default)
{
    /// <summary>The content of an operator's step that is for a whole list, and not for one item.</summary>
    public static readonly byte[] ForAll = [1];

    public int Bytes => 9 + Key.Length + Content.Length;

    public bool MayCallApplication => Kind is StepKind.Fire or StepKind.Deliver or StepKind.Return or StepKind.Complete;

    /// <summary>For <see cref="StepKind.Fire"/>: the wall time that a majority of the members has reached.</summary>
    public long Reached => new ByteReader(Content).Int64();

    public static BacklogStep Read(ref ByteReader r) => new((StepKind)r.Byte(), r.Block().ToArray(), r.Block());

    public void Write(ByteWriter w)
    {
        w.Byte((byte)Kind);
        w.Block(Key);
        w.Block(Content.Span);
    }
}

/// <summary>How a step has ended.</summary>
internal readonly record struct StepResult(Outcome Outcome, string Reason = "")
{
    /// <summary>The target blames the message, so the sender must park it.</summary>
    public const Outcome Blamed = (Outcome)byte.MaxValue;

    /// <summary>The target may have forgotten this message. The reason is its <see cref="BacklogIndex.ChannelFloor"/> in digits.</summary>
    public const Outcome Stale = (Outcome)(byte.MaxValue - 1);

    public bool MustWait => !Outcome.IsDecided() && Outcome is not (Blamed or Stale);

    public static StepResult Read(ref ByteReader r) =>
        (Outcome)r.Byte() is not Outcome.Ok and var outcome ? new(outcome, r.Text()) : new(Outcome.Ok);

    public void Write(ByteWriter w)
    {
        w.Byte((byte)Outcome);
        if (Outcome is not Outcome.Ok)
            w.Text(Reason);
    }
}
