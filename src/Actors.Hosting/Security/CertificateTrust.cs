using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>The certificates that a folder accepts: those in its list, and those that its authorities have issued.</summary>
internal sealed class CertificateTrust
{
    public const string AuthoritiesFile = "authorities.pem";

    /// <summary>The name that cert-manager uses. Beside a list it does not count, so a forgotten file lets nobody in.</summary>
    public const string IssuerFile = "ca.crt";

    public const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    private readonly X509Certificate2Collection _authorities;
    private readonly string? _file;

    private CertificateTrust(PinnedCertificates pinned, X509Certificate2Collection authorities, string? file) =>
        (Pinned, _authorities, _file) = (pinned, authorities, file);

    public PinnedCertificates Pinned { get; }

    public bool HasAuthorities => _file is not null;

    /// <summary>The file with the authorities of a folder. Null when it has none.</summary>
    public static string? AuthoritiesIn(string folder)
    {
        string[] names = File.Exists(Path.Combine(folder, NodeIdentity.TrustedFile)) ? [AuthoritiesFile] : [AuthoritiesFile, IssuerFile];
        return names.Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
    }

    /// <exception cref="ConfigurationException">The folder has neither a list nor authorities, or a file cannot be used.</exception>
    public static CertificateTrust Load(string folder)
    {
        var (list, file) = (Path.Combine(folder, NodeIdentity.TrustedFile), AuthoritiesIn(folder));
        var pinned = file is null || File.Exists(list) ? PinnedCertificates.Load(list) : PinnedCertificates.None;
        return new CertificateTrust(pinned, file is null ? [] : PinnedCertificates.Read(file, "the authorities"), file);
    }

    /// <summary>Builds chains without downloads, and without the authorities of this machine.</summary>
    public static X509ChainPolicy Offline() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    /// <summary>True when the authorities decide about this certificate, and not the list.</summary>
    public bool NeedsAuthority(X509Certificate2 certificate) => HasAuthorities && !Pinned.Has(certificate);

    /// <summary>Why a certificate is not accepted, in a few words; null when it is.</summary>
    /// <param name="certificate">The certificate.</param>
    /// <param name="intermediates">Certificates that may lead from it to an authority. They need not be trusted.</param>
    /// <param name="isNode">True when it must be valid for both sides of a connection, and not only for a server.</param>
    public string? Refusal(X509Certificate2? certificate, IEnumerable<X509Certificate2> intermediates, bool isNode = true)
    {
        if (certificate is null || CallsOnly.Marks(certificate) || !NeedsAuthority(certificate))
            return Pinned.Refusal(certificate);
        return AuthorityRefusal(certificate, intermediates, isNode ? [ServerAuth, ClientAuth] : [ServerAuth], ChainRefusal);
    }

    /// <summary>Like <see cref="Refusal"/> for a node, but also accepts a <see cref="CallsOnly"/> certificate.</summary>
    public string? ClientRefusal(X509Certificate2? certificate, IEnumerable<X509Certificate2> intermediates)
    {
        if (certificate is null || !CallsOnly.Marks(certificate))
            return Refusal(certificate, intermediates);
        if (!NeedsAuthority(certificate))
            return Pinned.ListRefusal(certificate);
        var usages = certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().SelectMany(each => each.EnhancedKeyUsages.Cast<Oid>());
        return usages.Select(usage => usage.Value).SequenceEqual([ClientAuth])
            ? AuthorityRefusal(certificate, intermediates, [ClientAuth], ChainRefusal)
            : $"{PinnedCertificates.NameOf(certificate)} needs 'client auth' as its only extended usage, or older nodes give it all rights";
    }

    /// <summary>True when the list has a certificate, or an authority has issued it. It may have expired.</summary>
    public bool Knows(X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates) => NeedsAuthority(certificate)
        ? AuthorityRefusal(certificate, intermediates, usages: [], check: (_, _) => null) is null
        : Pinned.Has(certificate);

    // An authority need not be a root. So the chain must pass through one, and it does not matter where it ends.
    private string? AuthorityRefusal(
        X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates, string[] usages, Func<string, X509Chain, string?> check)
    {
        var subject = PinnedCertificates.NameOf(certificate);
        using var chain = new X509Chain { ChainPolicy = Offline() };
        chain.ChainPolicy.CustomTrustStore.AddRange(_authorities);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates.ToArray());
        foreach (var usage in usages)
            chain.ChainPolicy.ApplicationPolicy.Add(new Oid(usage));
        try
        {
            _ = chain.Build(certificate);
            return chain.ChainElements.Any(link => IsAuthority(link.Certificate))
                ? check(subject, chain)
                : $"{subject} is not from an authority in {_file}, or an intermediate certificate is missing";
        }
        catch (CryptographicException e)
        {
            return $"{subject} cannot be checked: {e.Message.ReplaceLineEndings(" ")}";
        }
    }

    private bool IsAuthority(X509Certificate2 certificate) =>
        _authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));

    private string? ChainRefusal(string subject, X509Chain chain)
    {
        var path = chain.ChainElements.Select(element => element.Certificate);
        var faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, status) => all | status.Status);
        faults &= ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot);
        return path.Select(PinnedCertificates.ValidityRefusal).FirstOrDefault(refusal => refusal is not null) ?? faults switch
        {
            X509ChainStatusFlags.NoError => null,
            X509ChainStatusFlags.NotValidForUsage => $"{subject} needs the usages 'server auth' and 'client auth'",
            _ => $"{subject} has no valid chain to an authority in {_file} ({faults})",
        };
    }
}
