using System.Text;
using Actors.Broadcast;
using Actors.Membership;
using Akka.Configuration;
using NSec.Cryptography;

namespace Actors.Hosting;

/// <summary>The keys of a member of a Byzantine broadcast group: Ed25519 for signatures, and X25519 for the keys of links.</summary>
public sealed class Ed25519Keys : IMemberKeys
{
    internal const string PrivateEnding = ".ed25519", PublicEnding = ".ed25519.pub";

    private static readonly Ed25519 Algorithm = SignatureAlgorithm.Ed25519;

    private readonly Key _own;
    private readonly Dictionary<NodeId, PublicKey> _members;

    private Ed25519Keys(Key own, Dictionary<NodeId, PublicKey> members) => (_own, _members) = (own, members);

    /// <summary>Reads <c>NODE.ed25519</c> of this node and <c>NODE.ed25519.pub</c> of each member. The files are PEM, as <c>actors certs keys</c> and OpenSSL write them.</summary>
    /// <exception cref="ConfigurationException">A file is missing or is not a key, the node's two keys are not a pair, or two members have the same key.</exception>
    public static Ed25519Keys Load(string folder, NodeId node, IEnumerable<NodeId> members)
    {
        var own = Read(folder, node, PrivateEnding, pem => Key.Import(Algorithm, pem, KeyBlobFormat.PkixPrivateKeyText));
        var keys = members.Append(node).Distinct().ToDictionary(member => member, member => Read(folder, member, PublicEnding, pem => PublicKey.Import(Algorithm, pem, KeyBlobFormat.PkixPublicKeyText)));
        if (!keys[node].Equals(own.PublicKey))
            throw new ConfigurationException($"{node}{PublicEnding} is not the public key of {node}{PrivateEnding}: copy both files of one pair");
        if (keys.GroupBy(key => key.Value, key => key.Key).FirstOrDefault(same => same.Count() > 1) is { } shared)
            throw new ConfigurationException($"{string.Join(" and ", shared)} have the same key, so one liar would have several votes: give each member its own key");
        return new Ed25519Keys(own, keys);
    }

    /// <inheritdoc/>
    public byte[] Sign(ReadOnlySpan<byte> data) => Algorithm.Sign(_own, data);

    /// <inheritdoc/>
    public bool Verify(NodeId signer, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) => _members.TryGetValue(signer, out var key) && Algorithm.Verify(key, data, signature);

    /// <inheritdoc/>
    public IKeyExchange BeginExchange() => new Exchange(Key.Create(KeyAgreementAlgorithm.X25519));

    /// <summary>A new key pair in PEM.</summary>
    internal static (string Private, string Public) NewPair()
    {
        using var key = Key.Create(Algorithm, new KeyCreationParameters { ExportPolicy = KeyExportPolicies.AllowPlaintextExport });
        return (Encoding.ASCII.GetString(key.Export(KeyBlobFormat.PkixPrivateKeyText)), Encoding.ASCII.GetString(key.Export(KeyBlobFormat.PkixPublicKeyText)));
    }

    private static T Read<T>(string folder, NodeId node, string ending, Func<byte[], T> import)
    {
        var file = Path.GetFullPath(Path.Combine(folder, node + ending));
        try
        {
            return import(File.ReadAllBytes(file));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ConfigurationException($"{file} does not exist: 'actors certs keys {folder} {node}' makes it", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"{file} cannot be read: {e.Message}", e);
        }
        catch (FormatException e)
        {
            throw new ConfigurationException($"{file} is not a {(ending == PublicEnding ? "public" : "private")} Ed25519 key in PEM", e);
        }
    }

    private sealed class Exchange(Key own) : IKeyExchange
    {
        private const int SecretBytes = 32;

        public ReadOnlyMemory<byte> PublicKey { get; } = own.Export(KeyBlobFormat.RawPublicKey);

        public byte[]? Agree(ReadOnlySpan<byte> publicKey)
        {
            if (!NSec.Cryptography.PublicKey.TryImport(own.Algorithm, publicKey, KeyBlobFormat.RawPublicKey, out var other))
                return null;
            using var secret = KeyAgreementAlgorithm.X25519.Agree(own, other!);
            return secret is null ? null : KeyDerivationAlgorithm.HkdfSha256.DeriveBytes(secret, [], [], SecretBytes);
        }
    }
}
