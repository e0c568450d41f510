using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Hosting.Connections;
using Actors.Node;
using Actors.Tests.StorageTests;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Xunit.Abstractions;

namespace Actors.Tests.HostingTests;

public sealed class BufferedTransportTests(ITestOutputHelper output) : RealTimeTest(output: output)
{
    private static readonly string Buffered = $"{typeof(StreamTransport).FullName}, Actors.Hosting";

    [Theory, Gate]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(false, true)]
    public void It_talks_to_the_transport_of_Akka_and_keeps_the_order(bool begins, bool usesTls)
    {
        using var folder = new TemporaryFolder();
        new DevelopmentCertificates(folder.Root).Create([("n1", []), ("n2", [])], TimeSpan.FromDays(90));
        using var buffered = Start(usesTls ? NodeIdentity.Load(folder.Root, "n1") : null, isBuffered: true);
        using var akkas = Start(usesTls ? NodeIdentity.Load(folder.Root, "n2") : null, isBuffered: false);
        var (from, to) = begins ? (buffered, akkas) : (akkas, buffered);
        to.ActorOf(Props.Create(() => new Forwarding(TestActor)), "target");
        var texts = Enumerable.Range(0, 2_000).Select(number => $"{number}".PadRight(number % 100 == 0 ? 100_000 : 10)).ToList();

        texts.ForEach(text => from.ActorSelection($"{Loopback.AddressOf(to)}/user/target").Tell(text));

        Assert.Equal(texts, ReceiveN(texts.Count).Cast<string>());
    }

    [Theory, Gate]
    [InlineData(true, true, false)]
    [InlineData(false, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, false, true)]
    public void It_talks_to_the_transport_of_Akka_with_a_certificate_in_SslOptions(bool begins, bool isMutual, bool isInFile)
    {
        using var folder = new TemporaryFolder();
        var ssl = SslOptionsIn(folder, isInFile);
        ssl.RequireMutualAuthentication = isMutual;
        using var buffered = StartWith(ssl, isBuffered: true);
        using var akkas = StartWith(ssl, isBuffered: false);
        var (from, to) = begins ? (buffered, akkas) : (akkas, buffered);
        to.ActorOf(Props.Create(() => new Forwarding(TestActor)), "target");

        from.ActorSelection($"{Loopback.AddressOf(to)}/user/target").Tell("hello");

        ExpectMsg("hello");
    }

    [Theory, Gate]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task With_SslOptions_it_ends_a_connection_without_a_certificate_or_with_an_unknown_one(bool suppresses, bool showsOne)
    {
        using var folder = new TemporaryFolder();
        var ssl = SslOptionsIn(folder, isInFile: false);
        ssl.SuppressValidation = suppresses;
        using var system =
            StartWith(ssl, isBuffered: true, "akka.remote.handshake-timeout = 10m, akka.remote.dot-netty.tcp.connection-timeout = 10m");
        using var client = new TcpClient("127.0.0.1", Loopback.AddressOf(system).Port!.Value);
        await using var secured = new SslStream(client.GetStream(), false, (_, shown, _, _) => ssl.X509Certificate!.Equals(shown));

        var failure = await Record.ExceptionAsync(async () =>
        {
            await secured.AuthenticateAsClientAsync("n1", showsOne ? [ssl.X509Certificate!] : [], checkCertificateRevocation: false);
            await secured.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(RemainingOrDefault);
        });

        Assert.True(failure is IOException or AuthenticationException, $"{failure}");
    }

    [Fact]
    public async Task A_frame_above_the_limit_ends_its_connection()
    {
        using var system = Start(null, isBuffered: true);
        using var client = new TcpClient("127.0.0.1", Loopback.AddressOf(system).Port!.Value);

        await client.GetStream().WriteAsync(BitConverter.GetBytes(int.MaxValue));

        Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1]).AsTask().WaitAsync(RemainingOrDefault));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_uses_it_whichever_call_comes_first(bool isFirst)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "shop");

        _ = isFirst ? builder.WithBufferedTransport().WithNodePart(Client) : builder.WithNodePart(Client).WithBufferedTransport();

        var tcp = builder.Configuration.Value.GetConfig("akka.remote.dot-netty.tcp");
        Assert.Contains("SharedTransport", tcp.GetString("transport-class"), StringComparison.Ordinal);
        Assert.Equal(Buffered, tcp.GetString("shared-transport-class"));

        static void Client(ReplicationOptions options) => (options.Cluster, options.Seeds) = ("shop", ["127.0.0.1:4051"]);
    }

    [Fact]
    public void It_does_not_start_without_TLS_when_Akkas_own_settings_ask_for_it()
    {
        var tls = ConfigurationFactory.ParseString("akka.remote.dot-netty.tcp.enable-ssl = on").WithFallback(BufferedConfig());

        var failure = Record.Exception(() => ActorSystem.Create("shop", tls.WithFallback(Loopback.Remoting())));

        Assert.Contains("this transport needs actors.tls.folder", $"{failure}", StringComparison.Ordinal);
    }

    private static SslOptions SslOptionsIn(TemporaryFolder folder, bool isInFile)
    {
        new DevelopmentCertificates(folder.Root).Create([("n1", [])], TimeSpan.FromDays(90));
        var file = Path.Combine(folder.Root, "n1.pfx");
        using (var pem = X509Certificate2.CreateFromPemFile(Path.ChangeExtension(file, "pem"), Path.ChangeExtension(file, "key")))
            File.WriteAllBytes(file, pem.Export(X509ContentType.Pfx, "secret"));
        return isInFile
            ? new SslOptions { SuppressValidation = true, CertificateOptions = { Path = file, Password = "secret" } }
            : new SslOptions { SuppressValidation = true, X509Certificate = X509CertificateLoader.LoadPkcs12FromFile(file, "secret") };
    }

    private static ActorSystem StartWith(SslOptions ssl, bool isBuffered, string hocon = "")
    {
        var builder =
            new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithRemoting(new RemoteOptions { EnableSsl = true, Ssl = ssl });
        var own = (isBuffered ? builder.WithBufferedTransport() : builder).Configuration.Value;
        var config = ConfigurationFactory.ParseString(hocon).WithFallback(own).WithFallback(Loopback.Remoting());
        return ActorSystem.Create("shop", ActorSystemSetup.Create([BootstrapSetup.Create().WithConfig(config), .. builder.Setups]));
    }

    private static Config BufferedConfig() =>
        new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithBufferedTransport().Configuration.Value;

    private static ActorSystem Start(NodeIdentity? tls, bool isBuffered)
    {
        var config = (tls?.ToConfig() ?? Config.Empty).WithFallback(Loopback.Remoting()).WithFallback(ActorsConfig.Default);
        var setup = BootstrapSetup.Create().WithConfig(isBuffered ? BufferedConfig().WithFallback(config) : config);
        return tls is null ? ActorSystem.Create("shop", setup) : ActorSystem.Create("shop", setup.And(tls.ToSetup()));
    }
}
