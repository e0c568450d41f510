using System.CommandLine;
using Actors.Node.Commands;
using Microsoft.Extensions.Hosting;

namespace Actors.Node.Example;

/// <summary><c>actors origin</c>: runs <see cref="ExampleOrigin"/>.</summary>
internal static class OriginCommand
{
    public static Command Create(Terminal terminal)
    {
        var port = NumberOption.Create("--http-port", "The port on 127.0.0.1", otherwise: 9000, min: 1, max: 65_535, helpName: "PORT");
        var supervised = new Option<bool>("--supervised") { Description = "Stops when standard input ends", Hidden = true };
        var command = new Command(ExampleOrigin.Name, "Serves an example site with pages, images, an mp4 and a live stream until Ctrl-C") { port, supervised };
        command.SetAction(async (parsed, stop) =>
        {
            await using var site = ExampleOrigin.Build(parsed.GetValue(port)!.Value, parsed.GetValue(supervised));
            await site.StartAsync(stop);
            await terminal.Error.WriteLineAsync($"serving the example site at {site.Urls.First()}", CancellationToken.None);
            await site.WaitForShutdownAsync(stop);
            return ExitCode.Ok;
        });
        return command;
    }
}
