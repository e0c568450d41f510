using System.Net.Security;

namespace Actors.Edge.Following;

/// <summary>The files of an edge, besides its cache.</summary>
internal interface IEdgeDisk
{
    /// <summary>The empty state if none is stored, or if it is damaged.</summary>
    EdgeState Read();

    /// <returns>False if the disk does not take the state.</returns>
    Task<bool> WriteAsync(EdgeState state);

    /// <exception cref="Akka.Configuration.ConfigurationException">The files of the certificate cannot be used.</exception>
    SslStreamCertificateContext Certificate(string name);
}
