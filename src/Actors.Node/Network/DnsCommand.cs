using System.CommandLine;
using System.Net.Sockets;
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
        var last = new Option<string>("--zone-file")
        {
            Description = "Keeps the last zone, for a start while no node answers [default: a file in your data folder]",
            HelpName = "FILE",
        };
        var told = new HashSet<string>();
        const string Description = "Answers DNS queries with edges of the best region for the asker, until Ctrl-C";
        return ClientCommand.Create(terminal, "dns", Description, [listen, names, file, last], async context =>
        {
            if (!NodeAddress.TryParse(context.Parsed.GetValue(listen)!, out var address, out var error) || !address.CanListen(out error))
                throw new CommandException(ExitCode.Usage, $"--listen {context.Parsed.GetValue(listen)}: {error}");
            using var stop = new StopSignals();
            var usual = Path.Combine(terminal.RunFolder, $"dns-{address.Port}-{address.Host.Replace(':', '_')}.json");
            using var source = new ZoneSource(context.Client, Path.GetFullPath(context.Parsed.GetValue(last) ?? usual), Warn);
            var status = await source.StartAsync();

            // Resolvers prefer the zone's own NS records to the parent's, so a wrong guess would end a delegation that works.
            var texts = context.Parsed.GetValue(names) is [_, ..] given ? given
                : address.IsLoopback ? [$"ns.{status.Domain}={address.EndPoint.Address}"] : [];
            var servers = Array.ConvertAll(texts, text => NameServer.Parse(text, status.Domain));
            if (servers.Length == 0)
                await terminal.Error.WriteLineAsync("warning: the zone has no NS records: name each of its servers with --name-server");
            var locations = context.Parsed.GetValue(file) is { } own ? new Locations(UserPath.File(own), file.Name)
                : status.Locations is { } shared ? new Locations(shared, $"without {file.Name}, {NetworkSettings.Path}.locations")
                : null;
            var zone = new EdgeZone(status, servers, Random.Shared, locations);
            using var server = Start(address, () => zone);
            var dig = $"dig {Shell.Here.Word($"@{address.EndPoint.Address}")} -p {address.Port} any.{status.Domain}";
            await terminal.Error.WriteLineAsync($"answering for {status.Domain} at {address}; try: {dig}");
            while (!stop.First.IsCancellationRequested)
            {
                foreach (var edge in zone.Unplaced)
                    WarnOnce($"the locations lack the address of {edge}, so it is nearest to nobody: give its region a place");
                try
                {
                    locations?.Renew();
                }
                catch (ConfigurationException e)
                {
                    Warn($"{e.Message}; the earlier content stays");
                }

                var next = await source.NextAsync();
                try
                {
                    zone = new EdgeZone(next, servers, Random.Shared, locations);
                }
                catch (SocketException e)
                {
                    WarnOnce($"the answers name the edges that were known last, because the host of an edge is unknown: {e.Message}");
                }

                await Task.Delay(Interval, stop.First).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return ExitCode.Ok;
        }, hasGroup: false, timeoutSeconds: 3);

        void Warn(string line) => terminal.Error.WriteLine($"warning: {line}");

        void WarnOnce(string line)
        {
            if (told.Add(line))
                Warn(line);
        }
    }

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
