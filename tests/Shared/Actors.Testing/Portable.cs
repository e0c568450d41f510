using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Testing;

/// <summary>Paths, files, certificates and messages in a form that works on each system.</summary>
internal static class Portable
{
    /// <summary>The words of this system for a port that is taken.</summary>
    public static string AddressInUse { get; } = new SocketException((int)SocketError.AddressAlreadyInUse).Message;

    /// <summary>A path for use between the quotes of HOCON, where a backslash begins an escape.</summary>
    public static string Escaped(this string path) => path.Replace(@"\", @"\\", StringComparison.Ordinal);

    /// <summary>A copy with a key that TLS can use. Windows refuses a key that is only in memory.</summary>
    public static X509Certificate2 ForTls(this X509Certificate2 certificate) =>
        X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), password: null);

    /// <summary>Reads a file that may be open for writing. On Windows, <see cref="File.ReadAllBytes"/> cannot do that.</summary>
    public static byte[] ReadOpenFile(string path)
    {
        if (new FileInfo(path).Length == 0)
            return [];      // such as a lock file, which nobody else may open
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var bytes = new MemoryStream((int)file.Length);
        file.CopyTo(bytes);
        return bytes.ToArray();
    }
}
