using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Actors.Hosting;
using Actors.Node.Platform;

namespace Actors.Node;

/// <summary>Creates a folder with a self-signed certificate for each node, a list in which all nodes trust each other, and a token. It is for development.</summary>
/// <remarks>This folder has the keys of all nodes. In production, each machine should create its own key, and share only its certificate in <c>trusted.pem</c>.</remarks>
internal sealed class DevelopmentCertificates(string folder)
{
    private const int TokenBytes = 24;
    private const string AuthorityKeyFile = "authorities.key";
    private static readonly TimeSpan AuthorityTime = TimeSpan.FromDays(20 * 365);
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);
    private static readonly string[] Everywhere = ["localhost", "127.0.0.1", "::1"];

    public string Folder => folder;

    /// <summary>The file by which the nodes trust the certificates that are made here.</summary>
    public string TrustFile => HasAuthority ? CertificateTrust.AuthoritiesFile : NodeIdentity.TrustedFile;

    private bool HasAuthority => File.Exists(FileOf(AuthorityKeyFile));

    /// <summary>Adds a certificate for each of <paramref name="nodes"/>, valid for <paramref name="time"/> from now.</summary>
    /// <remarks>An authority issues them if <paramref name="byAuthority"/> is set, or was set for this folder before.</remarks>
    /// <exception cref="IOException">A node already has a certificate, which may be in use.</exception>
    public void Create(IReadOnlyList<(string Name, string[] Hosts)> nodes, TimeSpan time, bool byAuthority = false)
    {
        Directory.CreateDirectory(folder);
        foreach (var (name, _) in nodes)
        {
            if (name + ".pem" is CertificateTrust.AuthoritiesFile)
                throw new IOException($"{FileOf(name + ".pem")} is the file of the authorities: choose another name than {name}");
            if (HasAuthority && File.Exists(FileOf(name + ".pem")))
                throw new IOException($"{FileOf(name + ".pem")} already exists: to create a new one, remove it and {name}.key");
            if (File.Exists(FileOf(name + ".pem")))
                throw new IOException($"{FileOf(name + ".pem")} already exists: to create a new one, remove it and its certificate in {FileOf(NodeIdentity.TrustedFile)}");
        }

        RequireAuthorityKey();
        if (byAuthority && !HasAuthority)
            CreateAuthority();
        using var authority = ReadAuthority();
        var trusted = new StringBuilder();
        foreach (var (name, hosts) in nodes)
        {
            var names = hosts.Union(authority is null ? Everywhere : [name, .. Everywhere]);
            var (certificate, key) = Issue(name, names, time, authority);
            WriteSecret(name + ".key", key);
            File.WriteAllText(FileOf(name + ".pem"), certificate);
            trusted.Append(certificate).Append('\n');
        }

        if (authority is null)
            File.AppendAllText(FileOf(NodeIdentity.TrustedFile), trusted.ToString());
        if (!File.Exists(FileOf(NodeIdentity.TokenFile)))
            WriteSecret(NodeIdentity.TokenFile, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(TokenBytes)) + "\n");
    }

    /// <summary>Adds a folder with all that a thin client needs: a <see cref="CallsOnly"/> certificate, and whom it trusts.</summary>
    /// <returns>That folder. It has no token.</returns>
    /// <exception cref="IOException">The set cannot issue a certificate, or the folder exists.</exception>
    public string CreateCallsOnly(string name, TimeSpan time)
    {
        var own = FileOf(name);
        if (Path.Exists(own))
            throw new IOException($"{own} already exists: choose another name for the new certificate");
        RequireAuthorityKey();
        if (!File.Exists(FileOf(TrustFile)))
            throw new IOException($"there is no {FileOf(TrustFile)}: name the nodes too, or the folder with their certificates");
        using var authority = ReadAuthority();
        var (pem, key) = IssueCallsOnly(name, time, authority);
        Directory.CreateDirectory(own);
        WriteSecret(Path.Combine(name, NodeIdentity.Client + ".key"), key);
        File.WriteAllText(Path.Combine(own, NodeIdentity.Client + ".pem"), pem);
        if (authority is null)
            File.AppendAllText(FileOf(NodeIdentity.TrustedFile), $"\n{name}:\n{pem}");
        string[] trustFiles = [NodeIdentity.TrustedFile, CertificateTrust.AuthoritiesFile];
        foreach (var file in trustFiles.Where(file => File.Exists(FileOf(file))))
            File.Copy(FileOf(file), Path.Combine(own, file));
        return own;
    }

    /// <summary>Adds an Ed25519 key pair for each of <paramref name="members"/>.</summary>
    /// <exception cref="IOException">A member already has a key, which may be in use.</exception>
    public void CreateMemberKeys(IReadOnlyList<string> members)
    {
        Directory.CreateDirectory(folder);
        if (members.SelectMany(name => new[] { name + Ed25519Keys.PrivateEnding, name + Ed25519Keys.PublicEnding }).Select(FileOf).FirstOrDefault(File.Exists) is { } taken)
            throw new IOException($"{taken} already exists: to create a new key, remove both files of this member");
        foreach (var name in members)
        {
            var (privateKey, publicKey) = Ed25519Keys.NewPair();
            WriteSecret(name + Ed25519Keys.PrivateEnding, privateKey);
            File.WriteAllText(FileOf(name + Ed25519Keys.PublicEnding), publicKey);
        }
    }

    /// <summary>A certificate and its key in PEM, for both sides of a connection.</summary>
    public static (string Certificate, string Key) SelfSigned(
        string name, IEnumerable<string> hosts, DateTimeOffset from, DateTimeOffset to) =>
        Issue(name, hosts, from, to, authority: null);

    /// <summary>A node's certificate and its key in PEM, valid for <paramref name="time"/> from now.</summary>
    public static (string Certificate, string Key) Issue(
        string name, IEnumerable<string> hosts, TimeSpan time, X509Certificate2? authority) =>
        Issue(name, hosts, DateTimeOffset.UtcNow - ClockSkew, DateTimeOffset.UtcNow + time, authority);

    /// <summary>A <see cref="CallsOnly"/> certificate and its key in PEM.</summary>
    public static (string Certificate, string Key) IssueCallsOnly(string name, TimeSpan time, X509Certificate2? authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}, OU={CallsOnly.Unit}", key, HashAlgorithmName.SHA256);
        var now = DateTimeOffset.UtcNow;
        using var certificate = Sign(request, [CertificateTrust.ClientAuth], now - ClockSkew, now + time, authority);
        var pem = PemEncoding.WriteString(authority is null ? CallsOnly.PemLabel : "CERTIFICATE", certificate.RawData) + "\n";
        return (pem, key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>The certificate of a new authority, and its key, in PEM.</summary>
    public static (string Certificate, string Key) NewAuthority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow - 2 * ClockSkew, DateTimeOffset.UtcNow + AuthorityTime);
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem());
    }

    private static (string Certificate, string Key) Issue(
        string name, IEnumerable<string> hosts, DateTimeOffset from, DateTimeOffset to, X509Certificate2? authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        using var certificate = Sign(request, [CertificateTrust.ServerAuth, CertificateTrust.ClientAuth], from, to, authority);
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private static X509Certificate2 Sign(
        CertificateRequest request, string[] usages, DateTimeOffset from, DateTimeOffset to, X509Certificate2? authority)
    {
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. usages.Select(usage => new Oid(usage))], critical: false));
        if (authority is not null)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
        return authority is null
            ? request.CreateSelfSigned(from, to)
            : request.Create(authority, from, to < authority.NotAfter ? to : authority.NotAfter, RandomNumberGenerator.GetBytes(16));
    }

    private void RequireAuthorityKey()
    {
        if (!HasAuthority && CertificateTrust.AuthoritiesIn(folder) is { } foreign)
            throw new IOException($"the key of {foreign} is not in {FileOf(AuthorityKeyFile)}: ask that authority, or name another folder");
    }

    private X509Certificate2? ReadAuthority() =>
        HasAuthority ? CertificateFile.Read(FileOf(TrustFile), FileOf(AuthorityKeyFile)).Certificate : null;

    private void CreateAuthority()
    {
        var (certificate, key) = NewAuthority("Actors development authority");
        WriteSecret(AuthorityKeyFile, key);
        File.WriteAllText(FileOf(CertificateTrust.AuthoritiesFile), certificate);
    }

    private string FileOf(string name) => Path.Combine(folder, name);

    private void WriteSecret(string name, string text)
    {
        using var file = FileRights.CreateSecret(FileOf(name));
        file.Write(Encoding.ASCII.GetBytes(text));
    }
}
