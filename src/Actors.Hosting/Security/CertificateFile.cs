using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting.Platform;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>A certificate with its key, and the intermediate certificates up to its authority, read from PEM files.</summary>
internal sealed class CertificateFile
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string Ecdsa = "1.2.840.10045.2.1";

    private readonly (string File, string KeyFile, string Pem) _source;

    private CertificateFile(X509Certificate2 certificate, X509Certificate2Collection all, (string, string, string) source)
    {
        _source = source;
        Certificate = TlsKeys.Usable(certificate);
        Context = SslStreamCertificateContext.Create(Certificate, all, offline: true);
        ServerContext = GivenChain.ContextOf(Certificate, all);
    }

    /// <summary>The certificate, with its key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>For mutual TLS: the certificate, and the intermediate ones up to the first root that this system trusts.</summary>
    public SslStreamCertificateContext Context { get; }

    /// <summary>For a server that asks for no certificate: the whole chain of the file.</summary>
    public SslStreamCertificateContext ServerContext { get; }

    /// <summary>When the first of these certificates expires.</summary>
    public DateTimeOffset Until => Context.IntermediateCertificates.Append(Certificate).Min(certificate => certificate.NotAfter);

    /// <summary>Reads two PEM files.</summary>
    /// <param name="file">The certificate, and intermediate ones, in any order.</param>
    /// <param name="keyFile">The key of one of these certificates.</param>
    /// <exception cref="ConfigurationException">The files cannot be used. The message is one line that names the file and says what would be right.</exception>
    public static CertificateFile Read(string file, string keyFile) => Read(file, keyFile, null);

    /// <summary>The certificate that the files have now. The content decides, because a link keeps its time when its target is replaced.</summary>
    /// <exception cref="ConfigurationException">The files cannot be used now.</exception>
    public CertificateFile Renewed() => Read(_source.File, _source.KeyFile, this);

    private static CertificateFile Read(string file, string keyFile, CertificateFile? known)
    {
        try
        {
            var pem = File.ReadAllText(file);
            if (pem == known?._source.Pem)
                return known;
            var all = ReadAll(file, withCallsOnly: true);
            if (all.Count == 0)
                throw new ConfigurationException($"{file} contains no PEM certificate, which begins with -----BEGIN CERTIFICATE-----");
            var key = File.ReadAllText(keyFile);
            if (key.Contains("ENCRYPTED", StringComparison.Ordinal))
                throw new ConfigurationException($"{keyFile} is protected by a passphrase, which a node cannot enter: store the key without one, for example with 'openssl pkey -in {keyFile} -out NEW.key'");
            return new CertificateFile(all.Select(certificate => WithKey(certificate, key)).FirstOrDefault(certificate => certificate is not null) ?? throw NoMatch(file, keyFile, all, key), all, (file, keyFile, pem));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException($"{file} with {keyFile}: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>All certificates of a PEM file, even if files were joined without a line break between them.</summary>
    /// <param name="withCallsOnly">Also reads those with <see cref="CallsOnly.PemLabel"/>.</param>
    public static X509Certificate2Collection ReadAll(string file, bool withCallsOnly = false)
    {
        var all = new X509Certificate2Collection();
        var pem = File.ReadAllText(file).Replace("----------", "-----\n-----", StringComparison.Ordinal);
        all.ImportFromPem(withCallsOnly ? pem.Replace(CallsOnly.PemLabel, "CERTIFICATE", StringComparison.Ordinal) : pem);
        return all;
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, string key)
    {
        try
        {
            return certificate.PublicKey.Oid.Value is Rsa or Ecdsa ? X509Certificate2.CreateFromPem(certificate.ExportCertificatePem(), key) : null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return null;    // the key belongs to another certificate
        }
    }

    private static ConfigurationException NoMatch(string file, string keyFile, X509Certificate2Collection all, string key) =>
        all.FirstOrDefault(certificate => certificate.PublicKey.Oid.Value is not (Rsa or Ecdsa)) is { } unknown
            ? new ConfigurationException($"{file}: keys of the kind {unknown.PublicKey.Oid.FriendlyName} are not supported: make an ECDSA key (P-256) or an RSA key")
            : !key.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
                ? new ConfigurationException($"{keyFile} contains no PEM key, which begins with -----BEGIN PRIVATE KEY-----")
                : new ConfigurationException($"{keyFile} is not the key of the certificate in {file}");
}
