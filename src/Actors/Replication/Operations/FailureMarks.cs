namespace Actors.Replication.Operations;

/// <summary>What a call knows of its failure, beyond the type of the exception.</summary>
internal enum FailureMark
{
    /// <summary>The caller has declared that its request may arrive twice.</summary>
    Repeatable,

    /// <summary>The exception reports a refusal, but another attempt or an earlier step of the call may have taken effect.</summary>
    MayBeApplied,

    /// <summary>No entity can have the id.</summary>
    InvalidEntityId,

    /// <summary>A query of an index has a value, a size or a cursor that it cannot take.</summary>
    InvalidQuery,
}

/// <summary>Callers catch and assert the released types of exceptions. So these types stay, and carry marks in their data.</summary>
internal static class FailureMarks
{
    public static TException With<TException>(this TException failure, FailureMark mark) where TException : Exception
    {
        failure.Data[mark] = true;
        return failure;
    }

    public static bool Has(this Exception failure, FailureMark mark) => failure.Data.Contains(mark);
}
