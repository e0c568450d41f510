using Actors.Storage;
using Akka.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Hosting;

/// <summary>Ends a process whose host cannot start as <see cref="RefusedProcess"/> does, and not with a crash.</summary>
/// <remarks>The host's start still throws, so a program or a test may catch the refusal.</remarks>
internal sealed class RefusedStart
{
    private const string HostCategory = "Microsoft.Extensions.Hosting.Internal.Host";
    private const string MarkKey = "Actors.RefusedStart";

    private static readonly Lazy<bool> IsInstalled = new(Install);

    private volatile bool _isLogged;

    /// <summary>Keeps the host from logging a refusal again, with its stack trace.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var start = new RefusedStart();
        services.AddSingleton(start)
            .AddLogging(logging => logging.AddFilter(HostCategory, level => level >= LogLevel.Information && !start._isLogged));
    }

    /// <summary>True for a wrong setting or folder, whose message says it all.</summary>
    public static bool IsRefusal(Exception failure) => failure is ConfigurationException or DataFolderException;

    /// <summary>If this failure of the start is a refusal, and nobody catches it, the process ends with its message.</summary>
    public static void Mark(Exception failure)
    {
        if (IsRefusal(failure))
            failure.Data[MarkKey] = IsInstalled.Value;
    }

    public void Log(ILoggerFactory loggers, Exception refusal)
    {
        loggers.CreateLogger("Actors").LogError("this process is refused, and ends: {Refusal}", refusal.Message);
        _isLogged = true;
    }

    private static bool Install()
    {
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            var failure = unhandled.ExceptionObject as Exception;
            while (failure is not null && !failure.Data.Contains(MarkKey))
                failure = failure.InnerException;
            if (failure is null)
                return;
            Console.Error.WriteLine(failure.Message.ReplaceLineEndings(" "));
            Environment.Exit(1);
        };
        return true;
    }
}
