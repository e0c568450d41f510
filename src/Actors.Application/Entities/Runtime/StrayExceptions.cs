using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Actors.Typed.RoundTrips;
using Akka.Event;

namespace Actors.EntityRuntime;

/// <summary>Keeps the process alive after an exception of a handler's code on a thread without its <see cref="HandlerContext"/>.</summary>
/// <remarks>Such code runs in <c>Task.Run</c>, in <c>Parallel</c>, in a timer, or after <c>ConfigureAwait(false)</c>.</remarks>
internal static class StrayExceptions
{
    private static readonly Lazy<bool> IsInstalled = new(TryInstall);
    private static readonly ConditionalWeakTable<Type, WeakReference<ILoggingAdapter>> Logs = [];

    /// <summary>The process still ends if the application has set a handler of its own, because a process has only one.</summary>
    /// <param name="log">For the exceptions that name only their class.</param>
    public static void Catch(Type entity, ILoggingAdapter log)
    {
        Logs.AddOrUpdate(entity, new WeakReference<ILoggingAdapter>(log));
        _ = IsInstalled.Value;
    }

    private static bool TryInstall()
    {
        TaskScheduler.UnobservedTaskException += (_, unobserved) => TryLogByClass(unobserved.Exception);
        try
        {
            ExceptionHandling.SetUnhandledExceptionHandler(TryHandle);
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static bool TryHandle(Exception failure)
    {
        if (EntityTurn.OfThisFlow is not { } turn)
            return TryLogByClass(failure);
        turn.OnStrayException(failure);
        return true;
    }

    // A thread, a timer or a task has left its flow by now, so only the stack trace tells of the entity.
    private static bool TryLogByClass(Exception failure)
    {
        if (failure is AggregateException several)
            return several.InnerExceptions.Count(TryLogByClass) == several.InnerExceptions.Count;
        if (EntityTurn.IsLogged(failure))
            return true;
        var owners = new StackTrace(failure).GetFrames().Select(frame => EntityAround(frame.GetMethod()?.DeclaringType));
        if (owners.FirstOrDefault(owner => owner is not null) is not { } entity)
            return false;
        foreach (var (hosted, reference) in Logs)
        {
            if (StateFields.WithBases(hosted).Any(each => each.HasSameMetadataDefinitionAs(entity)) && reference.TryGetTarget(out var log))
                log.Error(failure, "a handler of {0} has left code behind that has thrown: await each task", hosted.Name);
        }

        return true;
    }

    private static Type? EntityAround(Type? type) =>
        type is null || type.IsSubclassOf(typeof(DurableEntity)) ? type : EntityAround(type.DeclaringType);
}
