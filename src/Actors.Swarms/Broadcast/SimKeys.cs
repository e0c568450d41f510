using System.Security.Cryptography;
using System.Text;
using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>A cheap model of signatures and key exchange. It keeps no secret: it holds because a simulated liar uses only the keys of its own node.</summary>
internal sealed class SimKeys(NodeId node, int life) : IMemberKeys
{
    private int _exchanges;

    public byte[] Sign(ReadOnlySpan<byte> data) => SignatureOf(node, data);

    public bool Verify(NodeId signer, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => signature.SequenceEqual(SignatureOf(signer, data));

    public IKeyExchange BeginExchange() => new Exchange(Encoding.UTF8.GetBytes($"{node} {life} {++_exchanges};"));

    private static byte[] SignatureOf(NodeId signer, ReadOnlySpan<byte> data) => SHA256.HashData([.. Encoding.UTF8.GetBytes($"{signer} "), .. data]);

    private sealed class Exchange(byte[] own) : IKeyExchange
    {
        public ReadOnlyMemory<byte> PublicKey => own;

        public byte[] Agree(ReadOnlySpan<byte> publicKey) => publicKey.SequenceCompareTo(own) < 0 ? [.. publicKey, .. own] : [.. own, .. publicKey];
    }
}
