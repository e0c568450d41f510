using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace Actors.Durable;

/// <summary>Keeps the process alive after an exception of a handler's code on a thread without its <see cref="HandlerContext"/>.</summary>
/// <remarks>Such code runs in <c>Task.Run</c>, in <c>Parallel</c>, in a timer, or after <c>ConfigureAwait(false)</c>.</remarks>
internal static class StrayExceptions
{
    private static readonly Lazy<bool> IsInstalled = new(TryInstall);

    /// <summary>Does nothing if the application has set a handler of its own, because a process has only one.</summary>
    public static void Catch() => _ = IsInstalled.Value;

    private static bool TryInstall()
    {
        try
        {
            ExceptionHandling.SetUnhandledExceptionHandler(IsOfEntity);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static bool IsOfEntity(Exception failure)
    {
        if (EntityTurn.OfThisFlow is { } turn)
        {
            turn.OnStrayException(failure);
            return true;
        }

        // A thread or a timer has left its flow by now, and with it the way to the node's log.
        var isOfEntity = Array.Exists(new StackTrace(failure).GetFrames(), frame => IsInEntity(frame.GetMethod()?.DeclaringType));
        if (isOfEntity)
            Console.Error.WriteLine($"the code of an entity has thrown outside of its handler: {failure}");
        return isOfEntity;
    }

    private static bool IsInEntity(Type? type) =>
        type is not null && (type.IsSubclassOf(typeof(DurableEntity)) || IsInEntity(type.DeclaringType));
}
