using System.CommandLine;
using System.Net.Sockets;
using Actors.Edge.Peers;
using Actors.Edge.Settings;
using Actors.Hosting;
using Actors.Node.Commands;
using Actors.Node.Platform;
using Actors.Node.Up;
using Akka.Configuration;
using ARSoft.Tools.Net.Dns;

namespace Actors.Node.Network;

/// <summary><c>actors dns</c>: the name server of a delivery network.</summary>
internal static class DnsCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static Command Create(Terminal terminal)
    {
        var listen = new Option<string>("--listen") { Description = "The address for UDP and TCP", DefaultValueFactory = _ => "127.0.0.1:8053", HelpName = "HOST:PORT" };
        var names = new Option<string[]>("--name-server")
        {
            Description = "Once for each server that the domain is delegated to; a name inside the domain needs its addresses",
            HelpName = "NAME[=IP,IP]",
        };
        var file = new Option<string>("--locations")
        {
            Description = "A file in MaxMind's format that places askers and edges [default: actors.edges.locations of the asked node]",
            HelpName = "FILE",
        };
        const string Description = "Answers DNS queries with edges of the best region for the asker, until Ctrl-C";
        return ClientCommand.Create(terminal, "dns", Description, [listen, names, file], async context =>
        {
            if (!NodeAddress.TryParse(context.Parsed.GetValue(listen)!, out var address, out var error) || !address.CanListen(out error))
                throw new CommandException(ExitCode.Usage, $"--listen {context.Parsed.GetValue(listen)}: {error}");
            using var stop = new StopSignals();
            var status = await StatusAsync(context);

            // Resolvers prefer the zone's own NS records to the parent's, so a wrong guess would end a delegation that works.
            var texts = context.Parsed.GetValue(names) is [_, ..] given ? given
                : address.IsLoopback ? [$"ns.{status.Domain}={address.EndPoint.Address}"] : [];
            var servers = Array.ConvertAll(texts, text => NameServer.Parse(text, status.Domain));
            if (servers.Length == 0)
                await terminal.Error.WriteLineAsync("warning: the zone has no NS records: name each of its servers with --name-server");
            var locations = context.Parsed.GetValue(file) is { } own ? new Locations(UserPath.File(own), file.Name)
                : status.Locations is { } shared ? new Locations(shared, $"without {file.Name}, {NetworkSettings.Path}.locations")
                : null;
            var (zone, unplaced) = (new EdgeZone(status, servers, Random.Shared, locations), new HashSet<string>());
            using var server = Start(address, () => zone);
            var dig = $"dig {Shell.Here.Word($"@{address.EndPoint.Address}")} -p {address.Port} any.{status.Domain}";
            await terminal.Error.WriteLineAsync($"answering for {status.Domain} at {address}; try: {dig}");
            for (var isTold = false; !stop.First.IsCancellationRequested; await Task.Delay(Interval, stop.First).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing))
            {
                foreach (var edge in zone.Unplaced.Where(unplaced.Add))
                    await terminal.Error.WriteLineAsync($"warning: the locations lack the address of {edge}, so it is nearest to nobody");
                try
                {
                    locations?.Renew();
                    (zone, isTold) = (new EdgeZone(await StatusAsync(context), servers, Random.Shared, locations), false);
                }
                catch (ConfigurationException e)
                {
                    await terminal.Error.WriteLineAsync($"warning: {e.Message}; the earlier content stays");
                }
                catch (Exception e) when (e is CommandException or SocketException)
                {
                    if (!isTold)
                        await terminal.Error.WriteLineAsync($"warning: the answers name the edges that were known last: {e.Message}");
                    isTold = true;
                }
            }

            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 3);
    }

    private static async Task<NetworkStatus> StatusAsync(ClientContext context) => (await context.ReadAsync("/v1/edges")).As<NetworkStatus>();

    private static DnsServer Start(NodeAddress address, Func<EdgeZone> zone)
    {
        try
        {
            var server = new DnsServer(
                new CheckedTransport(new UdpServerTransport(address.EndPoint)),
                new CheckedTransport(new TcpServerTransport(address.EndPoint)));
            server.QueryReceived += (_, received) =>
            {
                received.Response = received.Query is DnsMessage query ? zone().Answer(query, received.RemoteEndpoint.Address) : null;
                return Task.CompletedTask;
            };
            server.Start();
            return server;
        }
        catch (SocketException e)
        {
            throw new CommandException(ExitCode.Usage, $"--listen {address}: {e.Message}");
        }
    }
}
