using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Cluster.Tests;

/// <summary>The ACME server pebble on loopback. It validates each order at 127.0.0.1, and refuses a quarter of its nonces.</summary>
internal sealed class Pebble : IDisposable
{
    private readonly Scratch _folder = new();
    private readonly int _port = Ports.FreeInARow(4);       // the directory, its management, DNS, and its management
    private readonly X509Certificate2Collection _roots = [];
    private readonly LoggedProcess _names;
    private readonly LoggedProcess _server;

    public Pebble()
    {
        WriteCertificate("pebble", "127.0.0.1");
        File.WriteAllText(_folder.File("secret"), RandomNumberGenerator.GetHexString(64));
        _names = new LoggedProcess(
            ["pebble-challtestsrv", "-dns01", At(2), "-management", At(3), "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="],
            _folder.File("names.log"), Folder);
        _server = new LoggedProcess(
            [
                "PEBBLE_VA_NOSLEEP=1", "PEBBLE_VA_ALWAYS_VALID=0", "PEBBLE_WFE_NONCEREJECT=25", "PEBBLE_AUTHZREUSE=0",
                "pebble", "-strict", "-config", "pebble.json", "-dnsserver", At(2),
            ],
            _folder.File("pebble.log"), Folder);
    }

    public string Folder => _folder.Path;

    /// <summary>The value of the setting <c>acme</c>.</summary>
    public string Settings => $$"""
        { directory = "https://{{At(0)}}/dir", directory-authority = "{{Folder}}/pebble.pem"
          secret-file = "{{Folder}}/secret", accept-terms = on, contact = "ops@shop.test" }
        """;

    /// <summary>How often the log has a text.</summary>
    public int Count(string text) => _server.Log.AsSpan().Count(text);

    /// <param name="viewersPort">In the place of port 80.</param>
    /// <param name="seconds">The lifetime of certificates.</param>
    public async Task StartAsync(int viewersPort, int seconds)
    {
        await File.WriteAllTextAsync(_folder.File("pebble.json"), $$"""
            { "pebble": { "listenAddress": "{{At(0)}}", "managementListenAddress": "{{At(1)}}", "httpPort": {{viewersPort}},
              "certificate": "pebble.pem", "privateKey": "pebble.key", "certificateValidityPeriod": {{seconds}} } }
            """);
        _names.Start();
        _server.Start();
        await RealCluster.UntilAsync("pebble listens", () => VisitAsync("127.0.0.1", _port + 1, "127.0.0.1"));
        using var http = Client();
        _roots.ImportFromPem(await http.GetStringAsync($"https://{At(1)}/roots/0"));
    }

    /// <summary>Lets DNS fail for a name.</summary>
    public async Task BreakNameAsync(string host)
    {
        using var http = Client();
        (await http.PostAsync($"http://{At(3)}/set-servfail", new StringContent($$"""{"host":"{{host}}"}"""))).EnsureSuccessStatusCode();
    }

    /// <summary>Writes the intermediate certificate as a root of its own, which makes that of the chain a cross-signature.</summary>
    /// <returns>The file.</returns>
    public async Task<string> WriteNewerRootAsync()
    {
        using var http = Client();
        using var intermediate = X509Certificate2.CreateFromPem(await http.GetStringAsync($"https://{At(1)}/intermediates/0"));
        using var key = RSA.Create();
        key.ImportFromPem(await http.GetStringAsync($"https://{At(1)}/intermediate-keys/0"));
        var request = new CertificateRequest(intermediate.SubjectName, key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var root = request.CreateSelfSigned(intermediate.NotBefore, intermediate.NotAfter);
        await File.WriteAllTextAsync(_folder.File("newer-root.pem"), root.ExportCertificatePem());
        return _folder.File("newer-root.pem");
    }

    /// <summary>Writes NAME.pem and NAME.key into <see cref="Folder"/>. Visits trust this certificate too.</summary>
    public void WriteCertificate(string name, string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        if (IPAddress.TryParse(host, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        _roots.Add(request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1)));
        File.WriteAllText(_folder.File($"{name}.pem"), _roots[^1].ExportCertificatePem());
        File.WriteAllText(_folder.File($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    public HttpClient Client() => new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, SslOptions = Trust(null) });

    /// <summary>The serial number of a server's certificate. Null unless its chain, name and time are right.</summary>
    public async Task<string?> VisitAsync(string address, int port, string host)
    {
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Parse(address), port);
            await using var tls = new SslStream(client.GetStream());
            await tls.AuthenticateAsClientAsync(Trust(host));
            return tls.RemoteCertificate!.GetSerialNumberString();
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _server.Dispose();
        _names.Dispose();
        _folder.Dispose();
    }

    private string At(int offset) => $"127.0.0.1:{_port + offset}";

    private SslClientAuthenticationOptions Trust(string? host)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(_roots);
        policy.DisableCertificateDownloads = true;
        return new SslClientAuthenticationOptions { TargetHost = host, CertificateChainPolicy = policy, AllowTlsResume = false };
    }
}
