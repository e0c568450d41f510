using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Hosting;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;

namespace Actors.Application.Tests.NewAkka;

/// <summary>The application gives Akka.Remote a source of certificates, and renews them while its node runs.</summary>
[Gate]
public sealed class RotatingCertificateTests : IDisposable
{
    private const string Password = "secret";

    // The first handshake of a process compiles much code. On a busy machine, it can exceed the node's default of 5 s.
    private const string PatientTls = "akka.remote.dot-netty.tcp { enable-ssl = on, connection-timeout = 60 s }";

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-rotation-").FullName;
    private readonly int[] _ports = Ports.Free(2);
    private readonly X509Certificate2 _first = Issue("first", daysAgo: 2);
    private readonly X509Certificate2 _renewed = Issue("renewed", daysAgo: 1);

    private string Certificates => Directory.CreateDirectory(Path.Combine(_folder, "certificates")).FullName;

    private string FolderInHocon => $$"""
        akka.remote.dot-netty.tcp.ssl {
          suppress-validation = on
          certificate { path = "{{Certificates.Replace('\\', '/')}}", password = {{Password}} }
        }
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task New_connections_to_both_ports_and_from_the_node_show_the_renewed_certificate(bool isBuffered)
    {
        var present = _first;
        var source = TlsCertificateSource.FromCallback(() => Volatile.Read(ref present));
        var ssl = DotNettySslSetup.FromSource(source, true, true, false, (other, _, _, _, _) => other is not null);
        await using var node = NodeWith(akka => akka.AddSetup(ssl), isBuffered);
        await node.StartAsync();
        Assert.All(await ShownEverywhereAsync(node), name => Assert.Equal("CN=first", name));

        Volatile.Write(ref present, _renewed);

        Assert.All(await ShownEverywhereAsync(node), name => Assert.Equal("CN=renewed", name));
    }

    [Fact]
    public async Task A_node_takes_a_renewed_certificate_from_the_folder_in_its_settings_and_logs_a_faulty_one()
    {
        Store(_first, "first.pfx", Password);
        await using var node = NodeWith(akka => akka.AddHocon(FolderInHocon, HoconAddMode.Prepend));
        await node.StartAsync();
        Assert.Equal("CN=first", await ShownAtAsync(_ports[0]));

        Store(_renewed, "faulty.pfx", "another password");
        Store(_renewed, "renewed.pfx", Password);

        await Eventually.TrueAsync("the node shows the renewed certificate", async () => await ShownAtAsync(_ports[0]) == "CN=renewed");
        await node.LogsAsync("faulty.pfx");
    }

    [Fact]
    public async Task A_node_does_not_start_with_an_empty_folder()
    {
        await using var node = NodeWith(akka => akka.AddHocon(FolderInHocon, HoconAddMode.Prepend));

        var failure = await Record.ExceptionAsync(node.StartAsync);

        Assert.Contains("Akka.Remote has no usable certificate: ", $"{failure}");
    }

    public void Dispose()
    {
        _first.Dispose();
        _renewed.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static X509Certificate2 Issue(string name, int daysAgo)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-daysAgo), DateTimeOffset.UtcNow.AddDays(30));
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pfx), password: null, X509KeyStorageFlags.Exportable);
    }

    private void Store(X509Certificate2 certificate, string file, string password) =>
        File.WriteAllBytes(Path.Combine(Certificates, file), certificate.Export(X509ContentType.Pfx, password));

    private DiaryApp NodeWith(Action<AkkaConfigurationBuilder> tls, bool isBuffered = true) => new(
        "Production",
        [.. DiaryApp.NodeSettings(0, _ports[..1], _folder), $"Actors:Direct:Port={_ports[1]}"],
        builder => builder.AddActors("diary", all =>
        {
            all.BufferedTransport = isBuffered;
            all.DirectCalls = isBuffered;
            all.ConfigureAkka(akka => tls(akka.AddHocon(PatientTls, HoconAddMode.Prepend)));
        }));

    private async Task<string[]> ShownEverywhereAsync(DiaryApp node) =>
        [await ShownAtAsync(_ports[0]), await ShownAtAsync(_ports[1]), await ShownByAsync(node).WaitAsync(DiaryApp.Patience)];

    private async Task<string> ShownAtAsync(int port)
    {
        using var client = new TcpClient("127.0.0.1", port);
        await using var secured = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, IsIssuedHere);
        await secured.AuthenticateAsClientAsync("n0", [_first], checkCertificateRevocation: false).WaitAsync(DiaryApp.Patience);
        return secured.RemoteCertificate!.Subject;
    }

    private async Task<string> ShownByAsync(DiaryApp node)
    {
        using var peer = new TcpListener(IPAddress.Loopback, 0);
        peer.Start();
        var address = node.System.Provider.DefaultAddress.WithPort(((IPEndPoint)peer.LocalEndpoint).Port);
        node.System.ActorSelection(new RootActorPath(address) / "user").Tell(new Identify(null), node.System.DeadLetters);
        using var client = await peer.AcceptTcpClientAsync();
        await using var secured = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, IsIssuedHere);
        await secured.AuthenticateAsServerAsync(_first, clientCertificateRequired: true, checkCertificateRevocation: false);
        return secured.RemoteCertificate!.Subject;
    }

    private bool IsIssuedHere(object sender, X509Certificate? shown, X509Chain? chain, SslPolicyErrors errors) =>
        _first.Equals(shown) || _renewed.Equals(shown);
}
