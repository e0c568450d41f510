using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Delivery;
using Actors.Hosting;
using Actors.Node;
using Actors.Tests.StorageTests;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Tests.HostingTests;

/// <summary>An application connects with TLS to an address where its peer no longer listens, or refuses it.</summary>
public sealed class RefusedPeersTests : IDisposable
{
    private static readonly DeliverySettings Link = new() { Level = AckLevel.Delivered };

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly TemporaryFolder _folder = new();
    private readonly NodeIdentity _identity;

    public RefusedPeersTests()
    {
        new DevelopmentCertificates(_folder.Root).Create([("app", []), ("n1", [])], TimeSpan.FromDays(90));
        _identity = NodeIdentity.Load(_folder.Root, "app");
    }

    public enum Peer
    {
        /// <summary>Another program has the port.</summary>
        SpeaksNoTls,

        /// <summary>The application does not trust its certificate.</summary>
        IsUnknown,

        /// <summary>The peer does not trust the certificate of the application.</summary>
        RefusesTheClient,
    }

    [Theory, Gate]
    [InlineData(Peer.SpeaksNoTls, "akka.loglevel = WARNING")]
    [InlineData(Peer.SpeaksNoTls, "akka.loglevel = OFF")]
    [InlineData(Peer.IsUnknown, "")]
    [InlineData(Peer.RefusesTheClient, "")]
    public async Task Reliable_links_survive_refused_handshakes_and_the_system_still_stops_on_request(Peer peer, string settings)
    {
        await using var listener = new RefusingListener(_folder.Root, peer);
        using var system = ActorSystem.Create("demo", BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString(settings).WithFallback(Remoting)).And(_identity.ToSetup()));
        new ReliableDelivery(system).Sender("desk", $"akka.ssl.tcp://demo@127.0.0.1:{listener.Port}/user/orders", PayloadCodec.Text, Link)
            .Tell("three apples");

        await listener.TriedAgain.WaitAsync(Limit);

        await StillServesAsync(system);
        await system.Terminate().WaitAsync(Limit);
    }

    /// <summary>A shutdown that begins and is taken back would swallow a call of <c>Terminate</c> at that moment.</summary>
    [Theory, Gate]
    [InlineData("WARNING")]
    [InlineData("OFF")]
    public async Task A_refused_handshake_begins_no_shutdown_at_all(string level)
    {
        await using var listener = new RefusingListener(_folder.Root, Peer.SpeaksNoTls);
        var config = ConfigurationFactory.ParseString($"akka.loglevel = {level}").WithFallback(Remoting);
        using var system = ActorSystem.Create("demo", BootstrapSetup.Create().WithConfig(config).And(_identity.ToSetup()));
        FailedHandshakes.Intercept(system);     // without the second defence, which takes a shutdown back
        var peer = system.ActorSelection($"akka.ssl.tcp://demo@127.0.0.1:{listener.Port}/user/orders");
        system.Scheduler.Advanced.ScheduleRepeatedly(TimeSpan.Zero, TimeSpan.FromMilliseconds(100), () => peer.Tell("three apples"));

        await listener.TriedAgain.WaitAsync(Limit);

        await StillServesAsync(system);
        await system.Terminate().WaitAsync(Limit);
    }

    [Fact, Gate]
    public async Task Reliable_links_of_a_host_survive_refused_handshakes_and_end_with_the_host()
    {
        await using var listener = new RefusingListener(_folder.Root, Peer.SpeaksNoTls);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("demo", akka => akka
            .AddHocon(Remoting, HoconAddMode.Append)
            .AddSetup(_identity.ToSetup())
            .WithReliableLinks(links => links.AddSender<RefusedPeersTests>(
                "desk", PayloadCodec.Text, $"akka.ssl.tcp://demo@127.0.0.1:{listener.Port}/user/orders", Link)));
        using var host = builder.Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        host.Services.GetRequiredService<IRequiredActor<RefusedPeersTests>>().ActorRef.Tell("three apples");

        await listener.TriedAgain.WaitAsync(Limit);

        await StillServesAsync(system);
        await host.StopAsync().WaitAsync(Limit);
        Assert.True(system.WhenTerminated.IsCompletedSuccessfully);
    }

    public void Dispose() => _folder.Dispose();

    private static Config Remoting => ConfigurationFactory.ParseString("""
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, enable-ssl = on }
        """).WithFallback(ActorsConfig.Default);

    private static async Task StillServesAsync(ActorSystem system)
    {
        Assert.Null(CoordinatedShutdown.Get(system).ShutdownReason);
        var echo = system.ActorOf(Props.Create(() => new Echoing()));
        Assert.Equal("hello", await echo.Ask<string>("hello", Limit));
    }

    /// <summary>Ends three connections during the handshake, and leaves the next one without an answer.</summary>
    private sealed class RefusingListener : IAsyncDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
        private readonly TaskCompletionSource<TcpClient> _last = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly NodeIdentity _other;
        private readonly Peer _peer;
        private readonly Task _run;

        public RefusingListener(string folder, Peer peer)
        {
            _peer = peer;
            if (peer is Peer.IsUnknown)
                new DevelopmentCertificates(folder = Path.Combine(folder, "other")).Create([("n1", [])], TimeSpan.FromDays(90));
            _other = NodeIdentity.Load(folder, "n1");
            _listener.Start();
            _run = RunAsync();
        }

        public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

        /// <summary>Completes when the client connects after the last refusal.</summary>
        public Task TriedAgain => _last.Task;

        public async ValueTask DisposeAsync()
        {
            _listener.Dispose();
            await _run;
            if (_last.Task.IsCompleted)
                (await _last.Task).Dispose();
        }

        private async Task RunAsync()
        {
            try
            {
                for (var refusals = 0; refusals < 3; refusals++)
                {
                    using var connection = await _listener.AcceptTcpClientAsync();
                    await RefuseAsync(connection.GetStream());
                }

                _last.SetResult(await _listener.AcceptTcpClientAsync());
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The test is over.
            }
        }

        private async Task RefuseAsync(NetworkStream stream)
        {
            if (_peer is Peer.SpeaksNoTls)
            {
                await stream.ReadExactlyAsync(new byte[1]);
                await stream.WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray());
                return;
            }

            await using var tls = new SslStream(stream);
            await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
                {
                    ServerCertificate = _other.Certificate,
                    ClientCertificateRequired = true,
                    EnabledSslProtocols = SslProtocols.Tls12,       // in which a client learns in the handshake that it is refused
                    RemoteCertificateValidationCallback = (_, _, _, _) => _peer is not Peer.RefusesTheClient,
                });
                if (await tls.ReadAsync(new byte[1]) == 0)
                    throw new IOException("the client closed the connection");
            });
        }
    }
}
