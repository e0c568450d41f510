using Actors.Node;

namespace Actors.Tests.NodeTests;

/// <summary>Certificates as a container gets them: the names are links that stay, and the files behind them are replaced.</summary>
internal static class RenewalFolder
{
    /// <summary>Afterwards <c>site.pem</c> and <c>site.key</c> lead to a certificate for <paramref name="subject"/>.</summary>
    public static void Renew(string folder, string subject)
    {
        var (certificate, key) = DevelopmentCertificates.SelfSigned(subject, ["127.0.0.1"], DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        foreach (var (name, text) in new[] { ("site.pem", certificate), ("site.key", key) })
        {
            var link = Path.Combine(folder, name);
            File.WriteAllText(link + ".current", text);
            if (!File.Exists(link))
                File.CreateSymbolicLink(link, link + ".current");
        }
    }
}
