using System.Security.Cryptography;

namespace Actors.Edge.Signing;

/// <summary>An RSA or ECDSA key, public or private.</summary>
internal sealed class PemKey : IDisposable
{
    public const string Rule = "must be in PEM without a passphrase, for RSA with 2,048 to 4,096 bits or for ECDSA P-256";

    private readonly AsymmetricAlgorithm _key;

    private PemKey(AsymmetricAlgorithm key) => _key = key;

    public string PublicPem => _key.ExportSubjectPublicKeyInfoPem();

    /// <summary>An id that follows from the public key.</summary>
    public string Id => "K" + Convert.ToHexString(SHA256.HashData(_key.ExportSubjectPublicKeyInfo()))[..13];

    /// <summary>Null if the text breaks <see cref="Rule"/>.</summary>
    public static PemKey? TryRead(string pem) => TryRead(pem, RSA.Create(), 2048, 4096) ?? TryRead(pem, ECDsa.Create(), 256, 256);

    public byte[] Sign(byte[] data, HashAlgorithmName hash) => _key is RSA rsa
        ? rsa.SignData(data, hash, RSASignaturePadding.Pkcs1)
        : ((ECDsa)_key).SignData(data, hash, DSASignatureFormat.Rfc3279DerSequence);

    public bool Verify(byte[] data, byte[] signature, HashAlgorithmName hash) => _key is RSA rsa
        ? rsa.VerifyData(data, signature, hash, RSASignaturePadding.Pkcs1)
        : ((ECDsa)_key).VerifyData(data, signature, hash, DSASignatureFormat.Rfc3279DerSequence);

    public void Dispose() => _key.Dispose();

    private static PemKey? TryRead(string pem, AsymmetricAlgorithm key, int minBits, int maxBits)
    {
        try
        {
            key.ImportFromPem(pem);
            if (key.KeySize >= minBits && key.KeySize <= maxBits)
                return new PemKey(key);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            // The text has no key of this kind.
        }

        key.Dispose();
        return null;
    }
}
