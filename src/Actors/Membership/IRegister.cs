namespace Actors.Membership;

/// <summary>The result of a write to a register.</summary>
internal enum RegisterOutcome
{
    /// <summary>The register holds the new value.</summary>
    Written,

    /// <summary>The register does not hold the new value, because another write came first.</summary>
    TooLate,

    /// <summary>The register may hold the new value now or later. Read it to find out.</summary>
    Unknown,
}

/// <summary>Named values that change only by compare-and-swap. A group needs this of a replicated log to agree on its members.</summary>
/// <remarks>Each callback is called once, on another thread. It must only pass on what it gets.</remarks>
internal interface IRegister
{
    /// <summary>
    /// Reads the present value and its revision. The read is linearizable. The revision is 0 and the value empty when nothing was written yet. Null when no
    /// replica answers.
    /// </summary>
    void Read(GroupId name, Action<(long Revision, ReadOnlyMemory<byte> Value)?> complete);

    /// <summary>Writes <paramref name="value"/>, if the present value still has <paramref name="revision"/>.</summary>
    /// <param name="complete">Gets the outcome, and one line that explains it.</param>
    void Write(GroupId name, long revision, ReadOnlyMemory<byte> value, Action<RegisterOutcome, string> complete);
}
