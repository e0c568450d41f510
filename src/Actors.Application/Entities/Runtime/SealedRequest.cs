using System.Security.Cryptography;

namespace Actors.EntityRuntime;

/// <summary>A copy of a request in its receipt, which a later release can upgrade. Only a repetition brings the key to read it.</summary>
internal static class SealedRequest
{
    private const int MaxBytes = 1_024;

    private const int BlockBytes = 16;

    /// <summary>The half of the token's hash that the id of the request lacks. It is never stored.</summary>
    public static byte[] KeyOf(ReadOnlySpan<byte> token) => SHA256.HashData(token)[BlockBytes..];

    /// <summary>Empty for a large request, and for that of a caller that sends no key.</summary>
    public static byte[] Of(EntityRequest call)
    {
        if (call.TokenKey.Length != BlockBytes || call.Payload.Length > MaxBytes)
            return [];
        using var cipher = CipherOf(call);
        return cipher.EncryptCbc(call.Payload.Span, iv: stackalloc byte[BlockBytes]);
    }

    /// <summary>The payload of the first request. Empty without a copy or a key.</summary>
    public static byte[] Open(ReadOnlyMemory<byte> copy, EntityRequest repetition)
    {
        if (repetition.TokenKey.Length != BlockBytes || copy.IsEmpty)
            return [];
        using var cipher = CipherOf(repetition);
        return cipher.DecryptCbc(copy.Span, iv: stackalloc byte[BlockBytes]);
    }

    // A key serves one request, so the IV may be constant.
    private static Aes CipherOf(EntityRequest call)
    {
        var cipher = Aes.Create();
        cipher.SetKey(call.TokenKey.Span);
        return cipher;
    }
}
