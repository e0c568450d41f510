using System.CommandLine;
using System.Net.Sockets;
using Actors.Edge.Peers;
using Actors.Hosting;
using Actors.Node.Commands;
using Actors.Node.Up;
using ARSoft.Tools.Net.Dns;

namespace Actors.Node.Network;

/// <summary><c>actors dns</c>: the name server of a delivery network.</summary>
internal static class DnsCommand
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public static Command Create(Terminal terminal)
    {
        var listen = new Option<string>("--listen") { Description = "The address for UDP and TCP", DefaultValueFactory = _ => "127.0.0.1:8053", HelpName = "HOST:PORT" };
        return ClientCommand.Create(terminal, "dns", "Answers DNS queries with the two best edges for the asker's region, until Ctrl-C", [listen], async context =>
        {
            if (!NodeAddress.TryParse(context.Parsed.GetValue(listen)!, out var address, out var error) || !address.CanListen(out error))
                throw new CommandException(ExitCode.Usage, $"--listen {context.Parsed.GetValue(listen)}: {error}");
            using var stop = new StopSignals();
            var status = await StatusAsync(context);
            var zone = new EdgeZone(status, Random.Shared);
            using var server = Start(address, () => zone);
            await terminal.Error.WriteLineAsync($"answering for {status.Domain} at {address}; try: dig @{address.EndPoint.Address} -p {address.Port} any.{status.Domain}");
            for (var isTold = false; !stop.First.IsCancellationRequested; await Task.Delay(Interval, stop.First).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing))
            {
                try
                {
                    (zone, isTold) = (new EdgeZone(await StatusAsync(context), Random.Shared), false);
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
            var server = new DnsServer(new UdpServerTransport(address.EndPoint), new TcpServerTransport(address.EndPoint));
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
