using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Membership;
using Actors.Tests.StorageTests;
using Akka.Configuration;
using Akka.Event;
using Xunit.Abstractions;

namespace Actors.Tests.HostingTests;

/// <summary>Certificates as authorities and openssl make them, and their renewal while a node runs.</summary>
public sealed class NodeIdentityTests(ITestOutputHelper output) : RealTimeTest("akka.loglevel = INFO", output: output)
{
    // Self-signed, by: openssl req -x509 -newkey ed25519 -nodes -subj /CN=ed
    private const string Ed25519 = """
        -----BEGIN CERTIFICATE-----
        MIIBLjCB4aADAgECAhQbbo1BT2ctGiQX+j5gdKY2UpcGfDAFBgMrZXAwDTELMAkG
        A1UEAwwCZWQwHhcNMjYxMjE4MTY1MTU2WhcNMjYxMjIxMTY1MTU2WjANMQswCQYD
        VQQDDAJlZDAqMAUGAytlcAMhAIEo0LBHrJCPl23sfOmus16XqJEfKCUiC1i2GV5z
        wCqzo1MwUTAdBgNVHQ4EFgQUnfnQrN4hOz0A9gx8foshxfdqgTcwHwYDVR0jBBgw
        FoAUnfnQrN4hOz0A9gx8foshxfdqgTcwDwYDVR0TAQH/BAUwAwEB/zAFBgMrZXAD
        QQBFnHOsMJgTcNOurlQHenbTwO+jCG6eP6fZD8tmrXPy/5R3EGsYJpupfH/We5m2
        WhdJ0IcEV7MdxYuGGdobR1gG
        -----END CERTIFICATE-----
        """;

    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void An_error_about_a_key_with_a_passphrase_says_how_to_remove_the_passphrase()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Write(Issue("n1", key), key);
        var parameters = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 2048);
        File.WriteAllText(FileOf("n1.key"), key.ExportEncryptedPkcs8PrivateKeyPem("secret", parameters));

        Refused($"{FileOf("n1.key")} is protected by a passphrase, which a node cannot enter: store the key without one, for example with 'openssl pkey -in {FileOf("n1.key")} -out NEW.key'");
    }

    [Fact]
    public void An_unsupported_kind_of_key_is_named()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Write(Issue("n1", key), key);
        File.WriteAllText(FileOf("n1.pem"), Ed25519);

        Refused($"{FileOf("n1.pem")}: keys of the kind ED25519 are not supported: make an ECDSA key (P-256) or an RSA key");
    }

    [Fact]
    public void Files_that_do_not_belong_together_are_named()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Write(Issue("n1", key), other);
        Refused($"{FileOf("n1.key")} is not the key of the certificate in {FileOf("n1.pem")}");

        File.Copy(FileOf("n1.pem"), FileOf("n1.key"), overwrite: true);
        Refused($"{FileOf("n1.key")} contains no PEM key, which begins with -----BEGIN PRIVATE KEY-----");
    }

    [Fact]
    public void Certificates_that_were_joined_without_a_new_line_are_all_trusted()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2[] all = [Issue("n1", key), Issue("n2", key), Issue("n3", key)];
        File.WriteAllText(FileOf("trusted.pem"), string.Concat(all.Select(certificate => certificate.ExportCertificatePem())));

        var trusted = PinnedCertificates.Load(FileOf("trusted.pem"));

        Assert.All(all, certificate => Assert.Null(trusted.Refusal(certificate)));
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_knows_only_the_root_gets_the_intermediate_certificates(bool leafLast)
    {
        using var rootKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var root = Issue("root", rootKey, isAuthority: true);
        using var middleKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var middle = Issue("middle", middleKey, root, isAuthority: true).CopyWithPrivateKey(middleKey);
        using var key = RSA.Create(2048);
        using var leaf = Issue("n1", key, middle);
        string[] chain = [leaf.ExportCertificatePem(), middle.ExportCertificatePem()];
        File.WriteAllText(FileOf("n1.pem"), string.Join('\n', leafLast ? chain.Reverse() : chain));
        File.WriteAllText(FileOf("n1.key"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(FileOf("trusted.pem"), leaf.ExportCertificatePem());
        var identity = NodeIdentity.Load(_folder.Root, "n1");

        using var checkedBy = new X509Chain { ChainPolicy = { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck } };
        checkedBy.ChainPolicy.CustomTrustStore.Add(root);
        var shown = await ShownAsync(identity, sent => checkedBy.ChainPolicy.ExtraStore.AddRange(sent));

        Assert.Equal(leaf.Thumbprint, shown.Thumbprint);
        Assert.True(checkedBy.Build(shown), string.Join(", ", checkedBy.ChainStatus.Select(status => status.StatusInformation)));
    }

    [Fact, Gate]
    public async Task Replaced_files_are_used_without_a_restart_once_they_fit_together()
    {
        var clock = new AheadClock();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var first = Issue("n1", key, days: 10);
        Write(first, key);
        var identity = new NodeIdentity(_folder.Root, "n1", clock);
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        using var newKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var second = Issue("n1", newKey, days: 90);

        File.WriteAllText(FileOf("n1.pem"), second.ExportCertificatePem());
        clock.Advance(TimeSpan.FromSeconds(10));
        identity.Report(Sys.Log);
        await WarningAsync($"{FileOf("n1.key")} is not the key of the certificate in {FileOf("n1.pem")}");
        await WarningAsync("add a new one to");
        Assert.Equal(first.Thumbprint, (await ShownAsync(identity)).Thumbprint);

        Write(second, newKey);
        clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(second.Thumbprint, (await ShownAsync(identity)).Thumbprint);
        Assert.Null(identity.Trusted.Refusal(second));
        Assert.NotNull(identity.Trusted.Refusal(first));
        Assert.Equal(first.NotAfter, identity.Until.LocalDateTime);      // which Akka.Remote shows until the node starts again
        identity.Report(Sys.Log);
        await WarningAsync("restart this process");
    }

    [Fact]
    public async Task The_log_and_the_metrics_show_a_certificate_that_expires_soon()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Write(Issue("n1", key, days: 29), key);
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        var remaining = new List<double>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (instrument.Name == "actors.certificate.remaining")
                self.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, seconds, tags, _) =>
        {
            if (tags[0].Value is "expiring")
                remaining.Add(seconds);
        });
        listener.Start();

        Sys.ActorOf(CertificateWatch.Props(new NodeId("expiring"), NodeIdentity.Load(_folder.Root, "n1")));

        await WarningAsync("CN=n1: the certificate expires on ");
        listener.RecordObservableInstruments();
        Assert.InRange(Assert.Single(remaining), TimeSpan.FromDays(28).TotalSeconds, TimeSpan.FromDays(29).TotalSeconds);
    }

    protected override void AfterAll()
    {
        base.AfterAll();
        _folder.Dispose();
    }

    private async Task WarningAsync(string text) => await FishForMessageAsync<Warning>(warning => $"{warning.Message}".Contains(text, StringComparison.Ordinal));

    /// <summary>The certificate that a server with <paramref name="identity"/> shows to a client.</summary>
    private static async Task<X509Certificate2> ShownAsync(NodeIdentity identity, Action<X509Certificate2Collection>? sent = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        var connected = client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();
        await connected;
        await using var server = new SslStream(accepted.GetStream());
        await using var stream = new SslStream(client.GetStream(), false, (_, _, chain, _) =>
        {
            sent?.Invoke(chain!.ChainPolicy.ExtraStore);
            return chain is not null;
        });
        await Task.WhenAll(server.AuthenticateAsServerAsync(identity.ToServerOptions()), stream.AuthenticateAsClientAsync("localhost"));
        return new X509Certificate2(stream.RemoteCertificate!);
    }

    private static X509Certificate2 Issue(string name, AsymmetricAlgorithm key, X509Certificate2? by = null, bool isAuthority = false, int days = 90)
    {
        var request = key is RSA rsa
            ? new CertificateRequest($"CN={name}", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest($"CN={name}", (ECDsa)key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        var now = DateTimeOffset.UtcNow;
        return by is null ? request.CreateSelfSigned(now.AddHours(-1), now.AddDays(days)) : request.Create(by.SubjectName, X509SignatureGenerator.CreateForECDsa(by.GetECDsaPrivateKey()!), now.AddMinutes(-30), now.AddDays(days - 1), RandomNumberGenerator.GetBytes(8));
    }

    private void Write(X509Certificate2 certificate, ECDsa key)
    {
        File.WriteAllText(FileOf("n1.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(FileOf("trusted.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(FileOf("n1.key"), key.ExportECPrivateKeyPem());
    }

    private string FileOf(string name) => Path.Combine(_folder.Root, name);

    private void Refused(string line) => Assert.Equal(line, Assert.Throws<ConfigurationException>(() => NodeIdentity.Load(_folder.Root, "n1")).Message);
}
