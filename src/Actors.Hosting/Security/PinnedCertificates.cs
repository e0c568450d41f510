using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The certificates that a node or a client accepts. Only these certificates are accepted, whatever authority issued them.</summary>
/// <remarks>The list says exactly which nodes may connect. There is no authority, so nobody can use a stolen key to make another certificate.</remarks>
public sealed class PinnedCertificates
{
    private readonly HashSet<string> _pinned;
    private readonly HashSet<string> _callsOnly;

    private PinnedCertificates(HashSet<string> pinned, HashSet<string> callsOnly) => (_pinned, _callsOnly) = (pinned, callsOnly);

    internal static PinnedCertificates None { get; } = new([], []);

    /// <summary>Reads a PEM file with one or more certificates.</summary>
    /// <exception cref="ConfigurationException">The file does not exist or contains no certificate. The message is one line.</exception>
    public static PinnedCertificates Load(string file)
    {
        ArgumentNullException.ThrowIfNull(file);
        var callsOnly = Read(file, "all nodes", withCallsOnly: true).Where(CallsOnly.Marks);
        return new PinnedCertificates([.. Read(file, "all nodes").Select(PrintOf)], [.. callsOnly.Select(PrintOf)]);
    }

    /// <summary>The certificates of a file, at least one. An error names their <paramref name="owners"/>.</summary>
    internal static X509Certificate2Collection Read(string file, string owners, bool withCallsOnly = false)
    {
        X509Certificate2Collection certificates;
        try
        {
            certificates = CertificateFile.ReadAll(file, withCallsOnly);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException($"{file}: the certificates to trust cannot be read: {e.Message}", e);
        }

        if (certificates.Count == 0)
            throw new ConfigurationException($"{file} contains no certificate: it must be a PEM file with the certificates of {owners}");
        return certificates;
    }

    internal bool Has(X509Certificate2 certificate) => (CallsOnly.Marks(certificate) ? _callsOnly : _pinned).Contains(PrintOf(certificate));

    /// <summary>Why <paramref name="certificate"/> is not accepted, in a few words; null when it is.</summary>
    public string? Refusal(X509Certificate? certificate)
    {
        if (certificate is null)
            return "there is no certificate";
        using var own = new X509Certificate2(certificate);
        return CallsOnly.Marks(own) ? CallsOnly.RefusalOf(own) : ListRefusal(own);
    }

    /// <summary>Like <see cref="Refusal"/>, but also accepts a <see cref="CallsOnly"/> certificate.</summary>
    internal string? ListRefusal(X509Certificate2 certificate)
    {
        if (CallsOnly.Marks(certificate) && _pinned.Contains(PrintOf(certificate)))
            return $"{NameOf(certificate)} needs the PEM label '{CallsOnly.PemLabel}' in the list, or older nodes give it all rights";
        return Has(certificate)
            ? ValidityRefusal(certificate)
            : $"{NameOf(certificate)} is not in this node's list of trusted certificates";
    }

    /// <summary>Why <paramref name="certificate"/> is not valid now; null when it is.</summary>
    internal static string? ValidityRefusal(X509Certificate2 certificate)
    {
        var now = TimeProvider.System.GetUtcNow();
        return now > certificate.NotAfter
                ? $"{NameOf(certificate)} expired on {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC"
            : now < certificate.NotBefore
                ? $"{NameOf(certificate)} is valid only from {certificate.NotBefore.ToUniversalTime():yyyy-MM-dd HH:mm} UTC on"
            : null;
    }

    /// <summary>The subject, or a DNS name: cert-manager often leaves the subject empty.</summary>
    internal static string NameOf(X509Certificate2 certificate) =>
        certificate.Subject.Length > 0 ? certificate.Subject : certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false);

    private static string PrintOf(X509Certificate2 certificate) => certificate.GetCertHashString(HashAlgorithmName.SHA256);
}
