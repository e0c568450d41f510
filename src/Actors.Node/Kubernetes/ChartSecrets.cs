using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Node.Commands;

namespace Actors.Node.Kubernetes;

/// <summary>Creates each secret of the chart that is missing. It changes none, and they are no part of the release.</summary>
internal sealed class ChartSecrets(KubernetesApi api, RollOutOptions options, Action<string> say)
{
    private const string CertificateKey = "tls.crt";
    private const string PrivateKey = "tls.key";
    private const int TokenBytes = 24;
    private const int BackupKeyBytes = 32;

    /// <summary>Nothing runs that could renew a certificate.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromDays(3650);

    private string Name => options.Name;

    /// <summary>Returns what the job itself needs to talk to the nodes.</summary>
    /// <param name="hasStarted">True when the cluster has run before.</param>
    public async Task<ClientIdentity> EnsureAsync(bool hasStarted)
    {
        var token = await EnsureAsync("token", () => new() { [NodeIdentity.TokenFile] = NewToken() });
        await EnsureAsync("tokens", MetricsToken);
        var tls = await EnsureCertificateAsync("tls", NodeCertificate);
        if (options.HasFrontEnd)
            await EnsureCertificateAsync("front-end-tls", ClientCertificate);
        if (options.HasBackupKey)
            await EnsureAsync("backup-key", () => BackupKey(hasStarted));

        var folder = Directory.CreateTempSubdirectory().FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, CertificateTrust.IssuerFile), TextOf(tls, CertificateTrust.IssuerFile));
        return ClientIdentity.Load(folder, TextOf(token, NodeIdentity.TokenFile));
    }

    private static string NewToken() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(TokenBytes));

    private static Dictionary<string, string> MetricsToken()
    {
        var secret = NewToken();
        return new() { ["metrics"] = secret, [HttpAccess.TokensName] = $"{new Token("metrics", Right.Read, Token.HashOf(secret), [])}\n" };
    }

    private static string TextOf(JsonNode secret, string key) => (string?)secret["data"]?[key] is { } value
        ? Encoding.UTF8.GetString(Convert.FromBase64String(value))
        : throw new CommandException(ExitCode.Usage, $"the secret {secret["metadata"]!["name"]} needs the key {key}");

    private static Dictionary<string, string> FilesOf((string Certificate, string Key) own, string authority) =>
        new() { [CertificateKey] = own.Certificate, [PrivateKey] = own.Key, [CertificateTrust.IssuerFile] = authority };

    private static (string Certificate, string Key) ClientCertificate(X509Certificate2 authority) =>
        DevelopmentCertificates.IssueCallsOnly("front-end", Validity, authority);

    private (string Certificate, string Key) NodeCertificate(X509Certificate2 authority)
    {
        string[] services = [Name, $"{Name}-peers", $"*.{Name}-peers"];
        string[] domains = ["", $".{api.Namespace}", $".{api.Namespace}.svc", $".{api.Namespace}.svc.cluster.local"];
        var hosts = from service in services from domain in domains select service + domain;
        return DevelopmentCertificates.Issue(Name, hosts.Append("localhost"), Validity, authority);
    }

    // A new key would hide that the existing backups need another one.
    private Dictionary<string, string> BackupKey(bool hasStarted) => hasStarted || options.Restores
        ? throw new CommandException(ExitCode.Usage, $"the secret {Name}-backup-key is missing: create it with your file backup.key")
        : new() { ["backup.key"] = Convert.ToBase64String(RandomNumberGenerator.GetBytes(BackupKeyBytes)) };

    private async Task<JsonNode> EnsureCertificateAsync(string suffix, Func<X509Certificate2, (string Certificate, string Key)> issue)
    {
        if (await FindAsync(suffix) is { } existing)
            return existing;
        if (options.UsesCertManager)
            throw new CommandException(ExitCode.Unavailable, $"cert-manager has not made the secret {Name}-{suffix} yet");
        var issuer = await FindAsync("authority") ?? await CreateAuthorityAsync();
        var pem = TextOf(issuer, CertificateKey);
        using var authority = X509Certificate2.CreateFromPem(pem, TextOf(issuer, PrivateKey));
        return await CreateAsync(suffix, FilesOf(issue(authority), pem));
    }

    private async Task<JsonNode> CreateAuthorityAsync()
    {
        if (await FindAsync("tls") is not null)
            throw new CommandException(
                ExitCode.Usage, $"{Name}-tls is from your own authority: create the secret {Name}-front-end-tls too");
        var authority = DevelopmentCertificates.NewAuthority($"{Name} authority");
        return await CreateAsync("authority", FilesOf(authority, authority.Certificate));
    }

    private async Task<JsonNode> EnsureAsync(string suffix, Func<Dictionary<string, string>> files) =>
        await FindAsync(suffix) ?? await CreateAsync(suffix, files());

    private Task<JsonNode?> FindAsync(string suffix) => api.FindAsync(api.Core($"secrets/{Name}-{suffix}"));

    private async Task<JsonNode> CreateAsync(string suffix, Dictionary<string, string> files)
    {
        var type = files.ContainsKey(CertificateKey) ? "kubernetes.io/tls" : "Opaque";
        var secret = await api.CreateAsync("secrets", new { metadata = new { name = $"{Name}-{suffix}" }, type, stringData = files });
        say($"has created the secret {Name}-{suffix}");
        return secret;
    }
}
