using System.Net.Mail;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Actors.Hosting;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Certificates;

/// <summary>The block <c>acme</c>: where certificates are ordered, and how their keys are protected.</summary>
internal sealed record AcmeSettings(Uri Directory, KeySeal Seal)
{
    /// <summary>A mail address for the account.</summary>
    public string? Contact { get; init; }

    /// <summary>The roots that vouch for the directory's own server. Null for those of the system.</summary>
    public X509Certificate2Collection? Roots { get; init; }

    /// <param name="more">The keys that the caller reads.</param>
    /// <returns>Null without the block.</returns>
    public static AcmeSettings? Read(SettingsBlock parent, params string[] more)
    {
        var block = parent.Block("acme", ["directory", "secret-file", "accept-terms", "contact", "directory-authority", .. more]);
        if (!parent.Has("acme"))
            return null;
        var url = block.Text("directory", "the URL of the ACME directory of a certificate authority");
        if (!Uri.TryCreate(url, UriKind.Absolute, out var directory) || directory.Scheme != Uri.UriSchemeHttps)
            throw block.Fault("directory", $"= {url} is not the URL of an ACME directory: it begins with https://");
        var seal = FromFile("secret-file", KeySeal.Rule, file => KeySeal.Of(File.ReadAllText(file)));
        if (!block.Switch("accept-terms", false))
            throw block.Fault("accept-terms", "must be on: an account needs your consent to the authority's terms of service");
        var contact = block.Has("contact") ? block.Text("contact", "a mail address") : null;
        if (contact is not null && (!MailAddress.TryCreate(contact, out var mail) || mail.Address != contact))
            throw block.Fault("contact", $"= {contact} is not a mail address: write such as \"ops@example.com\"");
        return new AcmeSettings(directory, seal)
        {
            Contact = contact,
            Roots = block.Has("directory-authority") ? FromFile("directory-authority", "a PEM file with certificates", RootsIn) : null,
        };

        static X509Certificate2Collection? RootsIn(string file) => CertificateFile.ReadAll(file) is { Count: > 0 } roots ? roots : null;

        T FromFile<T>(string key, string meaning, Func<string, T?> read) where T : class
        {
            var file = block.Text(key, meaning);
            try
            {
                return read(file) ?? throw block.Fault(key, $"= {file} must be {meaning}");
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
            {
                throw block.Fault(key, $"= {file} cannot be read ({e.Message.ReplaceLineEndings(" ")}): it must be {meaning}");
            }
        }
    }

    /// <summary>Makes the connections to the authority.</summary>
    public HttpMessageInvoker Connect()
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = !Directory.IsLoopback };
        if (Roots is not null)
        {
            var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust };
            policy.RevocationMode = X509RevocationMode.NoCheck;
            policy.CustomTrustStore.AddRange(Roots);
            handler.SslOptions.CertificateChainPolicy = policy;
        }

        return new HttpMessageInvoker(handler);
    }
}
