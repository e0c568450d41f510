using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Node.Platform;

namespace Actors.Node.Commands;

/// <summary>The certificates that a client of secured nodes accepts, and the token that it sends.</summary>
internal sealed class ClientIdentity
{
    public const string CertsVariable = "ACTORS_CERTS";
    public const string TokenVariable = "ACTORS_TOKEN";

    private readonly CertificateTrust? _trusted;
    private readonly string _token;

    private ClientIdentity(CertificateTrust? trusted, string token)
    {
        _trusted = trusted;
        _token = token;
    }

    /// <summary>Why the last certificate was refused. Null when none was.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Loads the identity from a folder. It needs only <c>trusted.pem</c> or the authorities, and <c>token</c>.</summary>
    /// <param name="folder">The folder; empty for none.</param>
    /// <param name="token">The token; empty for the one in the folder.</param>
    /// <exception cref="CommandException">The token has a character that is not allowed, or the folder is a file.</exception>
    /// <exception cref="Akka.Configuration.ConfigurationException">A file in the folder cannot be read.</exception>
    public static ClientIdentity Load(string folder, string token)
    {
        token = token.Trim();       // a token that was read from a file often ends with a line feed
        if (token.Any(c => c is <= ' ' or >= '\u007f'))
            throw new CommandException(ExitCode.Usage, $"--token or {TokenVariable} is not a token: it contains a space or a character outside ASCII");
        if (folder.Length == 0)
            return new ClientIdentity(null, token);
        var trusted = CertificateTrust.Load(UserPath.Folder(folder));
        return new ClientIdentity(trusted, token.Length > 0 ? token : NodeIdentity.ReadToken(folder));
    }

    /// <summary>A handler that connects directly to nodes: no proxy, no cookies, no redirects.</summary>
    public SocketsHttpHandler Handler() => new()
    {
        ConnectCallback = QuickRefusal.Connect,
        UseProxy = false,
        UseCookies = false,
        AllowAutoRedirect = false,
        SslOptions = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = _trusted is null ? null : CertificateTrust.Offline(),
            AllowTlsResume = _trusted is not { HasAuthorities: true },      // a resumed session shows no intermediate certificates
            RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
                Accepts(((SslStream)stream).TargetHostName, certificate as X509Certificate2, chain, errors),
        },
    };

    /// <summary>Adds the token, unless others could read it on its way.</summary>
    public void Sign(HttpRequestMessage request)
    {
        if (_token.Length > 0 && request.RequestUri is { } uri && (uri.Scheme == Uri.UriSchemeHttps || uri.IsLoopback))
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _token);
    }

    /// <summary>True for an address, for a forwarded port, and for a name of the certificate with a domain, such as a namespace.</summary>
    private static bool IsOtherNameOf(X509Certificate2 certificate, string host) =>
        IPAddress.IsValid(host) || host == "localhost" || certificate.MatchesHostname(host.Split('.')[0], allowCommonName: false);

    /// <summary>True for a node's certificate from an authority that names no address, because the address changes.</summary>
    private bool FitsAnyAddress(X509Certificate2? certificate) =>
        certificate is not null && _trusted!.NeedsAuthority(certificate)
        && !certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().Any(names => names.EnumerateIPAddresses().Any());

    private bool Accepts(string host, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        var lacksHost = errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch);
        var refusal = _trusted is null && errors is SslPolicyErrors.None ? null      // this machine trusts it
            : _trusted is null ? $"no trusted certificates are known: give --certs DIR or {CertsVariable}"
            : lacksHost && !(FitsAnyAddress(certificate) && IsOtherNameOf(certificate!, host))
                ? $"{PinnedCertificates.NameOf(certificate!)} is for another host"
            : _trusted.Refusal(certificate, chain?.ChainPolicy.ExtraStore ?? [], isNode: lacksHost);
        Refusal = refusal;
        return refusal is null;
    }
}
