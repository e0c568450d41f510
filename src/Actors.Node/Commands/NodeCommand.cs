using System.CommandLine;
using Actors.Hosting;
using Actors.Node.Platform;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Node.Commands;

/// <summary><c>actors node --config FILE</c>: runs one node, as in production.</summary>
internal static class NodeCommand
{
    public static Command Create(Terminal terminal)
    {
        var config = new Option<string>("--config") { Description = "The HOCON file of the node, such as config/n1.conf", Required = true, HelpName = "FILE" };
        var supervised = new Option<bool>("--supervised") { Description = "Stops when standard input ends", Hidden = true };
        var command = new Command("node", "Runs one node until SIGTERM or Ctrl-C. Before it stops, it hands its primary roles over") { config, supervised };
        command.SetAction(async parsed =>
        {
            // The thread that waits for the sockets then also handles the received data, instead of waking a pool thread. The first socket reads this variable.
            Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
            EndWhenOutOfMemory();
            try
            {
                while (await RunAsync(UserPath.File(parsed.GetValue(config)!), parsed.GetValue(supervised), terminal))
                {
                }

                return ExitCode.Ok;
            }
            catch (Exception e) when (Failure.Of(e) is null && AkkaRefusal(e) is { } refusal)
            {
                throw new CommandException(ExitCode.Usage, $"Akka refuses one of its settings: {refusal}");
            }
        });
        return command;
    }

    /// <summary>A supervisor then starts the node again. An orderly stop would need memory.</summary>
    private static void EndWhenOutOfMemory()
    {
        var (error, line) = (Console.OpenStandardError(), System.Text.Encoding.UTF8.GetBytes(OutOfMemory.Line + "\n"));
        var kill = OwnProcess.PrepareKill();
        OutOfMemory.Happens += () =>
        {
            try
            {
                error.Write(line);
            }
            finally
            {
                kill();
            }
        };
    }

    /// <summary>Runs the node until it stops. True when it must start again.</summary>
    private static async Task<bool> RunAsync(string config, bool supervised, Terminal terminal)
    {
        await using var node = NodeHost.Build(config, supervised);
        using var hangUp = supervised ? null : Signals.Handle(node.Lifetime.StopApplication, Signal.HangUp);
        try
        {
            await node.StartAsync();
            await SayAsync(terminal, $"serving {config}");
        }
        catch (OperationCanceledException) when (node.Lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // The node was told to stop during its start.
        }

        await node.WaitForShutdownAsync();
        var restart = node.Services.GetRequiredService<NodeRestart>();
        return restart.Refusal is { } why ? throw new CommandException(ExitCode.Usage, why) : restart.IsNeeded;
    }

    /// <summary>Prints a line. If the disk with the output is full, the node continues without it.</summary>
    private static async Task SayAsync(Terminal terminal, string line)
    {
        try
        {
            await terminal.Text.WriteLineAsync(line);
        }
        catch (CommandException e)
        {
            await terminal.Error.WriteLineAsync(e.Message);
        }
    }

    /// <summary>The message of an exception that Akka throws for its own settings when its parts start. This project's settings were checked before.</summary>
    private static string? AkkaRefusal(Exception? e) => e is ArgumentException or FormatException or NotSupportedException or null ? e?.Message : AkkaRefusal(e.InnerException);
}
