using Actors.Replication.Operations;

namespace Actors.Persistence;

internal static class CallFailures
{
    /// <summary>True only if no attempt of the failed call has taken effect, or still can.</summary>
    public static bool IsNotApplied(this Exception failure) => failure switch
    {
        _ when failure.Has(FailureMark.InvalidEntityId) => true,
        _ when failure.Has(FailureMark.MayBeApplied) => false,
        OperationFailedException refusal => refusal.NotApplied,
        _ => failure is RequestMemoryFullException or EntityFailedException { NotApplied: true },
    };
}
