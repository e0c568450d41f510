using System.CommandLine;
using System.Net.Sockets;
using Actors.Edge.Settings;
using Actors.HttpCache;
using Actors.Node.Edge;
using Actors.Node.Network;
using Actors.Node.Platform;
using Actors.Node.Up;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Commands;

/// <summary><c>actors edge</c>: an HTTP cache in front of another server, in one process and without a cluster.</summary>
internal static class EdgeCommand
{
    private static readonly TimeSpan OriginLimit = TimeSpan.FromSeconds(2);

    public static Command Create(Terminal terminal) =>
        new("edge", "An HTTP cache in front of another server") { Serve(terminal), Purge(terminal) };

    private static Command Serve(Terminal terminal)
    {
        var origin = new Option<string?>("--origin")
        {
            Description = "The server whose responses are cached, such as http://127.0.0.1:9000",
            HelpName = "URL",
        };
        origin.Validators.Add(given =>
        {
            if (OriginAddress.Parse(given.GetValueOrDefault<string>()) is null)
                given.AddError($"--origin '{given.GetValueOrDefault<string>()}' is not the URL of a server: write such as http://127.0.0.1:9000.");
        });
        var port = NumberOption.Create<int>(
            "--http-port",
            $"The port for clients [default: {EdgeSettings.DefaultPort}]. The next port, on loopback only, has GET /metrics, "
            + "and POST /purge with a target on each line",
            otherwise: null, min: 1, max: 65_534, helpName: "PORT");
        var disk = new Option<string>("--disk") { Description = "A folder for up to 10 GiB of responses, which are there again after a restart; without it they are in memory only", HelpName = "DIR" };
        var config = new Option<string>("--config") { Description = "A HOCON file with more settings, such as config/edge.conf; the other options go first", HelpName = "FILE" };
        var preset = DistributionCommand.PresetOption();
        var command = new Command("serve", "Serves and caches the responses of one server until Ctrl-C")
        {
            origin, preset, port, disk, config,
        };
        command.SetAction(async (parsed, stop) =>
        {
            var file = parsed.GetValue(config) is { } name ? UserPath.File(name) : null;
            var settings = EdgeSettings.Read(file, DistributionCommand.With([], parsed, origin, preset), terminal.Error.WriteLine);
            settings.Port = parsed.GetValue(port) ?? settings.Port;
            settings.Cache.DiskPath = parsed.GetValue(disk) is { } folder ? UserPath.Folder(folder) : settings.Cache.DiskPath;
            if (settings.Edge.Origin is null)
                throw new CommandException(ExitCode.Usage, "the server whose responses are cached is missing: name it by --origin URL, or by edge.origin in the file of --config");
            await ServeAsync(settings, terminal, stop);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task ServeAsync(EdgeSettings settings, Terminal terminal, CancellationToken stop)
    {
        // As UnsafePreferInlineScheduling in EdgeServer, for the runtime's part. Read once, by the first socket.
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        using var atOnce = new CancellationTokenSource();
        using var signals = new StopSignals { OnSecond = atOnce.Cancel };
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, signals.First);
        var figures = new EdgeFigures();
        if (terminal.IsInteractive)
            settings.Cache.Events.OnOriginAnswered = figures.Add;
        await using var edge = EdgeServer.Build(settings);
        await StartAsync(edge, settings, end.Token);
        var address = edge.Urls.First();
        await terminal.Error.WriteLineAsync(
            $"serving {settings.Edge.Origin} at {address}; try: {Shell.Here.Curl} -i {address}/", CancellationToken.None);
        if (settings.Edge.Origin is { Scheme: not "s3" } origin && await ReasonAgainstAsync(origin) is { } reason)
        {
            await terminal.Error.WriteLineAsync(
                $"warning: {origin} cannot be reached now ({reason}); requests get 502 until it can", CancellationToken.None);
        }

        if (terminal.IsInteractive)
            await figures.ShowAsync(terminal.Screen, edge.Services.GetRequiredService<HttpCacheStatistics>(), end.Token);
        else
            await Task.Delay(Timeout.Infinite, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (terminal.IsInteractive)
            await terminal.Error.WriteLineAsync("finishing the responses in flight; Ctrl-C again stops at once", CancellationToken.None);
        await edge.StopAsync(atOnce.Token);
    }

    private static async Task StartAsync(WebApplication edge, EdgeSettings settings, CancellationToken stop)
    {
        try
        {
            await edge.StartAsync(stop);
        }
        catch (IOException e) when (e.InnerException is AddressInUseException)
        {
            throw new CommandException(ExitCode.Usage, e.Message.Contains($":{settings.Port}:", StringComparison.Ordinal)
                ? $"port {settings.Port} is in use by another program: name another one by --http-port"
                : settings.PlainPort is { } plain && e.Message.Contains($":{plain}:", StringComparison.Ordinal)
                ? $"port {plain} is in use by another program: name another edge.http.plain-port"
                : $"port {settings.ManagementPortInUse}, for purges and metrics, is in use by another program: name another --http-port, or edge.management-port in the file of --config");
        }
        catch (SocketException e)
        {
            throw new CommandException(ExitCode.Usage, $"the edge cannot listen at {settings.Host}:{settings.Port} ({e.Message}): name another edge.http.host or --http-port");
        }
    }

    private static Command Purge(Terminal terminal)
    {
        var targets = new Argument<string[]>("TARGET") { Description = "http://shop.test/a, 'http://shop.test/images/*' for all URLs that begin so, or tag:NAME", Arity = ArgumentArity.OneOrMore };
        var soft = new Option<bool>("--soft") { Description = "Responses stay and are stale: they can answer while the origin is asked, or if it fails" };
        var at = new Option<Uri>("--at")
        {
            Description = "The edge's port for purges",
            DefaultValueFactory = _ => new Uri($"http://127.0.0.1:{EdgeSettings.DefaultManagementPort}"),
            HelpName = "URL",
            CustomParser = given =>
            {
                if (OriginAddress.Parse(given.Tokens[0].Value) is { Scheme: not "s3", AbsolutePath: "/" } url)
                    return url;
                given.AddError($"--at '{given.Tokens[0].Value}' is not the URL of an edge: write such as http://127.0.0.1:{EdgeSettings.DefaultManagementPort}.");
                return null;
            },
        };
        var command = new Command("purge", "Removes responses from a running edge before their time") { targets, soft, at };
        command.SetAction(async (parsed, stop) =>
        {
            var edge = parsed.GetValue(at)!;
            using var client = new HttpClient();
            using var body = new StringContent(string.Join('\n', parsed.GetValue(targets)!));
            try
            {
                using var response = await client.PostAsync(new Uri(edge, parsed.GetValue(soft) ? "/purge?soft=true" : "/purge"), body, stop);
                var answer = await Answer.OfAsync(response);
                if (!answer.IsOk)
                    throw answer.ToException();
                await terminal.Text.WriteLineAsync($"URLs purged: {answer.Member("purged")}", CancellationToken.None);
                return ExitCode.Ok;
            }
            catch (HttpRequestException e)
            {
                throw new CommandException(ExitCode.Unavailable, $"no edge answers at {edge} ({e.Message}): name its port for purges by --at");
            }
        });
        return command;
    }

    /// <summary>Why a connection to the server fails; null if it succeeds.</summary>
    private static async Task<string?> ReasonAgainstAsync(Uri server)
    {
        using var client = new TcpClient();
        using var limit = new CancellationTokenSource(OriginLimit);
        try
        {
            await client.ConnectAsync(server.IdnHost, server.Port, limit.Token);
            return null;
        }
        catch (SocketException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return "no answer within 2 s";
        }
    }
}
