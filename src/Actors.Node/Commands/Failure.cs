using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Storage;
using Akka.Configuration;
using Microsoft.AspNetCore.Connections;

namespace Actors.Node.Commands;

/// <summary>The exit codes of every command.</summary>
internal static class ExitCode
{
    /// <summary>The command succeeded.</summary>
    public const int Ok = 0;

    /// <summary>The answer is no: no such key, another value, not a number, not running.</summary>
    public const int Negative = 1;

    /// <summary>The command line, the configuration or the request is wrong. No node would accept it.</summary>
    public const int Usage = 2;

    /// <summary>The command could not be done now, or its result is unknown.</summary>
    public const int Unavailable = 3;
}

/// <summary>Ends a command with one line on standard error and an exit code.</summary>
internal sealed class CommandException(int exitCode, string message) : Exception(message.ReplaceLineEndings(" "))
{
    public int ExitCode { get; } = exitCode;
}

/// <summary>Separates errors that a user or the machine causes from errors in this program. The former end a command with one line, the latter with a stack trace.</summary>
internal static class Failure
{
    /// <summary>The exception that ends the command. Null when <paramref name="e"/> is an error in this program.</summary>
    public static CommandException? Of(Exception e) => e switch
    {
        CommandException known => known,
        OperationFailedException { Outcome: Outcome.Failed } => new CommandException(ExitCode.Negative, e.Message),
        OperationFailedException => new CommandException(ExitCode.Unavailable, e.Message),
        ConfigurationException or DataFolderException => new CommandException(ExitCode.Usage, e.Message),
        UnauthorizedAccessException or FileNotFoundException or DirectoryNotFoundException or DriveNotFoundException or PathTooLongException => new CommandException(ExitCode.Usage, e.Message),
        ArgumentException { ParamName: "path" } => new CommandException(ExitCode.Usage, "the name of a file or folder is empty"),
        IOException { InnerException: AddressInUseException } => new CommandException(ExitCode.Usage, e.Message),
        StoreFailedException or IOException or InvalidDataException or HttpRequestException => new CommandException(ExitCode.Unavailable, e.Message),
        { InnerException: { } inner } => Of(inner),
        _ => null,
    };
}
