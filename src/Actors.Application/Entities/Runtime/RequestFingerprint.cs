using System.Buffers.Binary;
using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text;
using Actors.Hosting.NamedTypes;
using Akka.Actor;
using Akka.Serialization;

namespace Actors.EntityRuntime;

/// <summary>The hashes by which a receipt knows the request of its token. The README has the rules.</summary>
internal static class RequestFingerprint
{
    /// <summary>The hash of the bytes, which each release stores and compares.</summary>
    public static long OfPayload(EntityRequest call) => call.Id.IsToken ? (long)XxHash3.HashToUInt64(call.Payload.Span) : 0;

    /// <summary>Users may choose a part of their context, so this hash must not let them find that of another one.</summary>
    public static long OfContext(CallerContext context) =>
        context.Json.Length == 0 ? 0 : BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes(context.Json)));

    /// <summary>The hash of the declared name and the canonical JSON. Null for a request that has no such form.</summary>
    public static long? Canonical(object request, ExtendedActorSystem system, NamedTypeSerializer? names)
    {
        if (names is null)
            return null;
        var form = Serialization.WithTransport(system, (names, request), static state => state.names.CanonicalFormOf(state.request));
        return form is null ? null : (long)XxHash3.HashToUInt64(form);
    }
}
