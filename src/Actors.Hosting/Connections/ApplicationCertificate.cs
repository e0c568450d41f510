using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Actors.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport.DotNetty;
using static Actors.Wire.AkkaInternals;

namespace Actors.Hosting.Connections;

/// <summary>The certificate of the application's own TLS. It may rotate, so each connection asks for it.</summary>
internal sealed class ApplicationCertificate
{
    /// <summary>As in Akka's transport.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMinutes(1);

    private readonly DotNettySslSetup _ssl;
    private readonly ILoggingAdapter _log;
    private readonly object? _source;       // null for a fixed certificate
    private readonly object? _role;

    public ApplicationCertificate(DotNettySslSetup ssl, AkkaCheck check, ILoggingAdapter log)
    {
        _ssl = ssl;
        _log = log;
        check.Require(CertificateSources.Use);
        if (!CertificateSources.Use.IsComplete)
            return;
        var settings = CertificateSources.Settings!.GetValue(ssl);
        _source = CertificateSources.Source!.GetValue(settings);
        _role = CertificateSources.Role!.GetValue(settings);
    }

    /// <exception cref="AuthenticationException">The source has no usable certificate now.</exception>
    public async Task<X509Certificate2> GetAsync()
    {
        try
        {
            if (_source is null)
                return _ssl.Certificate;
            var asked = (Task<X509Certificate2>)CertificateSources.Get!.Invoke(_source, [_role, _log])!;
            return await asked.ConfigureAwait(false);
        }
        catch (Exception e) when (e is not OutOfMemoryException)        // a source may be a callback of the application
        {
            throw new AuthenticationException($"Akka.Remote has no usable certificate: {e.GetBaseException().Message}", e);
        }
    }

    /// <summary>Waits for the first certificate. It then looks regularly, so the log shows a faulty renewal before it is needed.</summary>
    /// <exception cref="ConfigurationException">There is no certificate with a key.</exception>
    public async Task StartAsync(IScheduler scheduler)
    {
        if (_source is not null)
            scheduler.Advanced.ScheduleRepeatedly(LookInterval, LookInterval, () => _ = LookAsync());
        try
        {
            if (await GetAsync().ConfigureAwait(false) is { HasPrivateKey: false } certificate)
                throw new ConfigurationException($"the certificate {certificate.Subject} of Akka.Remote has no private key: add it");
        }
        catch (AuthenticationException e)
        {
            // Without Akka's internals, nothing waits for the first look-up, and a later connection gets its result.
            if (CertificateSources.Use.IsComplete)
                throw new ConfigurationException(e.Message, e);
        }
    }

    private async Task LookAsync()
    {
        try
        {
            await GetAsync().ConfigureAwait(false);
        }
        catch (AuthenticationException e)
        {
            _log.Warning("{0}", e.Message);
        }
    }
}
