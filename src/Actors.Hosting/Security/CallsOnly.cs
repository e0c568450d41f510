using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Hosting;

/// <summary>Marks the certificate of a thin client that may only call entities and use topics.</summary>
/// <remarks>
/// A unit in its subject limits it. Nodes before 0.5.0 ignore that unit, so they must not accept the certificate at all. They refuse one
/// from an authority because it lacks the usage 'server auth', and they skip one in a list because of its PEM label.
/// </remarks>
internal static class CallsOnly
{
    public const string Unit = "actors-calls-only";

    public const string PemLabel = "CALLS ONLY CERTIFICATE";

    private const string OrganizationalUnit = "2.5.4.11";

    public static bool Marks(X509Certificate2 certificate)
    {
        try
        {
            return certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(name => !name.HasMultipleElements && name.GetSingleElementType().Value == OrganizationalUnit)
                .Any(name => name.GetSingleElementValue() == Unit);
        }
        catch (CryptographicException)
        {
            return false;       // it then needs the label or the usages of a node
        }
    }

    /// <summary>Why such a certificate is refused everywhere else.</summary>
    public static string RefusalOf(X509Certificate2 certificate) =>
        $"{PinnedCertificates.NameOf(certificate)} is only for the calls and topics of a thin client";
}
