using System.Security.Cryptography.X509Certificates;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;

namespace Actors.Hosting.Connections;

/// <summary>Reads the application's own TLS settings of Akka.Remote, and checks peers as Akka's transport does.</summary>
internal static class ApplicationTls
{
    private const string UsesThumbprint = "use-thumbprint-over-file";

    /// <summary>For settings without a validator. <see cref="ConnectionTls.Read"/> reads the others.</summary>
    /// <param name="config">The block <c>akka.remote.dot-netty.tcp</c>.</param>
    /// <exception cref="ConfigurationException">The settings name no certificate.</exception>
    public static ConnectionTls Read(ActorSystem system, Config config, AkkaCheck akka, ILoggingAdapter log)
    {
        var ssl = system.Settings.Setup.Get<DotNettySslSetup>() is { HasValue: true } given ? given.Value : Read(config.GetConfig("ssl"));
        var certificate = new ApplicationCertificate(ssl, akka, log);
        return new ConnectionTls(certificate, CheckOf(ssl, log), log) { IsMutual = ssl.RequireMutualAuthentication };
    }

    private static CertificateValidationCallback CheckOf(DotNettySslSetup ssl, ILoggingAdapter log)
    {
        List<CertificateValidationCallback> checks = [(certificate, _, _, _, _) => certificate is not null];
        if (!ssl.SuppressValidation)
            checks.Add(CertificateValidation.ValidateChain(log));
        if (ssl.ValidateCertificateHostname)
            checks.Add(CertificateValidation.ValidateHostname(null, log));
        return CertificateValidation.Combine([.. checks]);
    }

    private static DotNettySslSetup Read(Config ssl)
    {
        var suppresses = ssl.GetBoolean("suppress-validation");
        var where = ssl.GetConfig("certificate");
        var isMutual = ssl.GetBoolean("require-mutual-authentication", true);
        var checksHost = ssl.GetBoolean("validate-certificate-hostname");
        if (SourceOf(where) is { } source)
            return DotNettySslSetup.FromSource(source, suppresses, isMutual, checksHost, customValidator: null);
        var certificate = where.GetBoolean(UsesThumbprint) ? FromStore(where, validOnly: !suppresses) : FromFile(where);
        return new DotNettySslSetup(certificate, suppresses, isMutual, checksHost);
    }

    /// <summary>Null when the settings name one fixed certificate.</summary>
    private static TlsCertificateSource? SourceOf(Config where)
    {
        if (where.GetString("common-name") is { } name && !string.IsNullOrWhiteSpace(name))
        {
            var store = where.GetString("store-name") is { Length: > 0 } given ? given : nameof(StoreName.My);
            return TlsCertificateSource.FromStore(name, store, Parse<StoreLocation>(where.GetString("store-location")));
        }

        var isFolder = !where.GetBoolean(UsesThumbprint) && Directory.Exists(where.GetString("path"));
        return isFolder ? TlsCertificateSource.FromFolder(where.GetString("path"), where.GetString("password"), FlagsOf(where)) : null;
    }

    private static X509Certificate2 FromFile(Config where)
    {
        if (where.GetString("path") is not { Length: > 0 } path)
            throw new ConfigurationException("with enable-ssl, this transport needs actors.tls.folder, or a certificate in SslOptions");
        return X509CertificateLoader.LoadPkcs12FromFile(path, where.GetString("password"), FlagsOf(where));
    }

    private static X509KeyStorageFlags FlagsOf(Config where) => where.GetStringList("flags", [])
        .Aggregate(X509KeyStorageFlags.DefaultKeySet, (all, flag) => all | Parse<X509KeyStorageFlags>(flag));

    private static X509Certificate2 FromStore(Config where, bool validOnly)
    {
        var (name, thumbprint) = (where.GetString("store-name"), where.GetString("thumbprint", ""));
        using var store = new X509Store(name, Parse<StoreLocation>(where.GetString("store-location")), OpenFlags.ReadOnly);
        return store.Certificates.Find(X509FindType.FindByThumbprint, thumbprint, validOnly).FirstOrDefault()
            ?? throw new ConfigurationException($"the store '{name}' has no valid certificate '{thumbprint}': check ssl.certificate");
    }

    private static T Parse<T>(string word) where T : struct, Enum =>
        Enum.Parse<T>(word.Replace("-", "", StringComparison.Ordinal), ignoreCase: true);
}
