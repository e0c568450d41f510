using System.Security.Cryptography;
using System.Text;

namespace Actors.Edge.Certificates;

/// <summary>An encrypted private key. Keys are stored and sent only in this form.</summary>
/// <param name="Secret">The id of the secret that opens it.</param>
/// <param name="Bytes">The nonce, the tag, and the key in PKCS #8 under AES-256-GCM.</param>
internal sealed record SealedKey(string Secret, byte[] Bytes);

/// <summary>Makes and opens private keys. The first secret seals new keys, and each secret opens its own.</summary>
internal sealed class KeySeal
{
    public const string Rule = "a file with a secret of at least 32 characters on each line, such as 'openssl rand -base64 32' prints";

    private const int NonceBytes = 12;
    private const int TagBytes = 16;
    private const int HeadBytes = NonceBytes + TagBytes;

    private readonly (string Id, byte[] Key)[] _secrets;

    private KeySeal(string[] lines) =>
        _secrets = [.. lines.Select(line => (Convert.ToHexString(Derive(line, "id", 8)), Derive(line, "key", 32)))];

    /// <summary>Nodes compare their secrets by these.</summary>
    public IReadOnlyList<string> Ids => field ??= [.. _secrets.Select(secret => secret.Id)];

    /// <returns>Null unless the text follows <see cref="Rule"/>.</returns>
    public static KeySeal? Of(string text) =>
        text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [_, ..] lines
        && lines.All(line => line.Length >= 32 && !line.StartsWith("-----", StringComparison.Ordinal)) ? new KeySeal(lines) : null;

    /// <param name="owner">A host or a directory. The key opens only for the same owner.</param>
    public SealedKey NewKey(string owner)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var cipher = new AesGcm(_secrets[0].Key, TagBytes);
        var (nonce, tag, bytes) = (RandomNumberGenerator.GetBytes(NonceBytes), new byte[TagBytes], key.ExportPkcs8PrivateKey());
        cipher.Encrypt(nonce, bytes, bytes, tag, Encoding.UTF8.GetBytes(owner));
        return new SealedKey(Ids[0], [.. nonce, .. tag, .. bytes]);
    }

    /// <exception cref="CryptographicException">The secret is missing, or the key is damaged.</exception>
    public ECDsa Open(SealedKey key, string owner)
    {
        if (Array.Find(_secrets, each => each.Id == key.Secret).Key is not { } secret || key.Bytes.Length <= HeadBytes)
            throw new CryptographicException("acme.secret-file lacks the secret of the key: give all nodes the same file");
        using var cipher = new AesGcm(secret, TagBytes);
        var bytes = key.Bytes.AsSpan();
        var plain = new byte[bytes.Length - HeadBytes];
        cipher.Decrypt(bytes[..NonceBytes], bytes[HeadBytes..], bytes[NonceBytes..HeadBytes], plain, Encoding.UTF8.GetBytes(owner));
        var opened = ECDsa.Create();
        opened.ImportPkcs8PrivateKey(plain, out _);
        CryptographicOperations.ZeroMemory(plain);
        return opened;
    }

    private static byte[] Derive(string secret, string use, int bytes) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, Encoding.UTF8.GetBytes(secret), bytes, info: Encoding.UTF8.GetBytes($"actors acme {use}"));
}
