using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using Actors.Wire;

namespace Actors.Backups;

/// <summary>Names, compresses and encrypts chunks. <c>README.md</c> in this folder has the layout.</summary>
internal sealed class BackupCipher
{
    public const int LeastKeyBytes = 32;

    /// <summary>A full chunk, and then the longest value.</summary>
    public const int MaxChunkBytes = 40 << 20;

    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    private readonly byte[]? _naming;
    private readonly byte[]? _signing;
    private readonly byte[]? _encrypting;

    /// <param name="key">Empty for no encryption.</param>
    public BackupCipher(byte[] key)
    {
        if (key.Length == 0)
            return;
        if (key.Length < LeastKeyBytes)
            throw new ArgumentException($"the key of the backups has {key.Length} bytes: it needs at least {LeastKeyBytes} random ones");
        (_naming, _signing, _encrypting) = (Derived("names"u8), Derived("manifests"u8), Derived("chunks"u8));
        KeyId = Convert.ToHexStringLower(Derived("id"u8), 0, 4);

        byte[] Derived(ReadOnlySpan<byte> use) => HKDF.DeriveKey(HashAlgorithmName.SHA256, key, 32, info: [.. "actors backup "u8, .. use]);
    }

    /// <summary>Tells a wrong key from damage. Empty without a key.</summary>
    public string KeyId { get; } = "";

    /// <summary>The name of the key's file, if it has one.</summary>
    public string KeyFile { get; init; } = "";

    private int HeaderBytes => _encrypting is null ? 0 : NonceBytes + TagBytes;

    public string NameOf(ReadOnlySpan<byte> chunk) => Hash(_naming, chunk);

    public string SignatureOf(ReadOnlySpan<byte> manifest) => Hash(_signing, manifest);

    /// <summary>Replaces the content of <paramref name="file"/>.</summary>
    public void Seal(ReadOnlySpan<byte> chunk, ByteWriter file)
    {
        file.Truncate(0);
        var span = file.GetSpan(HeaderBytes + sizeof(int) + BrotliEncoder.GetMaxCompressedLength(chunk.Length));
        BinaryPrimitives.WriteInt32LittleEndian(span[HeaderBytes..], chunk.Length);
        if (!BrotliEncoder.TryCompress(chunk, span[(HeaderBytes + sizeof(int))..], out var length, quality: 1, window: 20))
            throw new InvalidOperationException("a chunk cannot be compressed");
        file.Advance(HeaderBytes + sizeof(int) + length);
        if (_encrypting is null)
            return;
        var body = span[HeaderBytes..file.Length];
        RandomNumberGenerator.Fill(span[..NonceBytes]);
        using var aes = new AesGcm(_encrypting, TagBytes);
        aes.Encrypt(span[..NonceBytes], body, body, span[NonceBytes..HeaderBytes]);
    }

    /// <summary>Replaces the content of <paramref name="chunk"/>, and decrypts the file in place. False for an altered file.</summary>
    public bool TryOpen(string name, Span<byte> file, ByteWriter chunk)
    {
        if (file.Length < HeaderBytes + sizeof(int) || !TryDecrypt(file))
            return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(file[HeaderBytes..]);
        chunk.Truncate(0);
        if (length is < 0 or > MaxChunkBytes
            || !BrotliDecoder.TryDecompress(file[(HeaderBytes + sizeof(int))..], chunk.GetSpan(length)[..length], out var written))
        {
            return false;
        }

        chunk.Advance(written);
        return written == length && NameOf(chunk.Written) == name;
    }

    private static string Hash(byte[]? key, ReadOnlySpan<byte> bytes) =>
        Convert.ToHexStringLower(key is null ? SHA256.HashData(bytes) : HMACSHA256.HashData(key, bytes));

    private bool TryDecrypt(Span<byte> file)
    {
        try
        {
            using var aes = _encrypting is null ? null : new AesGcm(_encrypting, TagBytes);
            aes?.Decrypt(file[..NonceBytes], file[HeaderBytes..], file[NonceBytes..HeaderBytes], file[HeaderBytes..]);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }
    }
}
