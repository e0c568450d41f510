using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Reflection;
using System.Text;
using Actors.Hosting.NamedTypes;
using Actors.Wire;

namespace Actors.EntityRuntime;

/// <summary>The types of a request with a token, as hashes of their declared names.</summary>
/// <param name="Handled">The type after the upgrades of the entity's node.</param>
/// <param name="Former">The types that the caller or the node upgrades to these.</param>
internal sealed record RequestLineage(long Sent, long Handled, IReadOnlyList<long> Former)
{
    private static readonly ConcurrentDictionary<Type, long> Hashes = [];

    /// <summary>In a receipt, the <see cref="SealedRequest"/>. It may be empty.</summary>
    public ReadOnlyMemory<byte> Sealed { get; init; }

    /// <param name="ofCaller">The caller's <see cref="FormerTypesOf"/>.</param>
    public static RequestLineage Of(object sent, object handled, List<long>? ofCaller, Upgrades upgrades) =>
        new(HashOf(sent.GetType()), HashOf(handled.GetType()), FormerTypesOf(handled.GetType(), upgrades) ?? ofCaller ?? []);

    /// <summary>Null when no type is upgraded to this one.</summary>
    public static List<long>? FormerTypesOf(Type type, Upgrades upgrades)
    {
        if (upgrades.IsEmpty)
            return null;
        List<long> former = [.. upgrades.Replaced.Where(old => old != type && upgrades.ChainFrom(old).Contains(type)).Select(HashOf)];
        return former.Count == 0 ? null : former;
    }

    public static RequestLineage Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var sent = reader.Int64();
        var handled = reader.Int64();
        var request = reader.Raw(reader.Int32()).ToArray();
        List<long> former = [];
        while (reader.Remaining > 0)
            former.Add(reader.Int64());
        return new RequestLineage(sent, handled, former) { Sealed = request };
    }

    public byte[] Encode()
    {
        var bytes = new ByteWriter((sizeof(long) * (3 + Former.Count)) + Sealed.Length);
        bytes.Int64(Sent);
        bytes.Int64(Handled);
        bytes.Int32(Sealed.Length);
        bytes.Raw(Sealed.Span);
        foreach (var hash in Former)
            bytes.Int64(hash);
        return bytes.ToArray();
    }

    /// <summary>True when one request is an upgrade of the other, and they have no type in common whose values could be compared.</summary>
    public bool IsOtherVersionOf(RequestLineage first)
    {
        if (first.Sent == Sent || first.Handled == Sent || first.Handled == Handled)
            return false;
        return Former.Contains(first.Handled) || first.Former.Contains(Handled);
    }

    /// <summary>True when the upgrades turn the handled request into this type, or it has that type already.</summary>
    public bool LeadsTo(Type newest, Upgrades upgrades) =>
        Handled == HashOf(newest) || FormerTypesOf(newest, upgrades)?.Contains(Handled) is true;

    private static long HashOf(Type type) => Hashes.GetOrAdd(type, static type =>
        (long)XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(type.GetCustomAttribute<NameAttribute>(inherit: false)?.Name ?? type.Name)));
}
