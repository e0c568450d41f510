using Actors.Membership;

namespace Actors.Broadcast;

/// <summary>One member's private key and the public keys of all members. <c>Actors.Hosting</c> implements this with Ed25519 and X25519.</summary>
public interface IMemberKeys
{
    /// <summary>Signs with this member's private key.</summary>
    byte[] Sign(ReadOnlySpan<byte> data);

    /// <summary>True when <paramref name="signer"/> has signed <paramref name="data"/>. It must not throw, because the arguments may come from a liar.</summary>
    bool Verify(NodeId signer, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature);

    /// <summary>Creates a Diffie-Hellman key pair that was never used before.</summary>
    IKeyExchange BeginExchange();
}

/// <summary>The Diffie-Hellman key pair of one run of a member.</summary>
public interface IKeyExchange
{
    /// <summary>The public half: at most 1 KiB.</summary>
    ReadOnlyMemory<byte> PublicKey { get; }

    /// <summary>The secret shared with the owner of <paramref name="publicKey"/>. Null when the bytes are not a usable key.</summary>
    byte[]? Agree(ReadOnlySpan<byte> publicKey);
}
