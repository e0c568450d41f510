using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed;

/// <summary>Writes JSON that stays the same when a release adds an optional member, or changes the order of the members.</summary>
/// <remarks>Receipts have a hash of these bytes, so the form must not change.</remarks>
internal sealed class CanonicalJson(LosslessJson codec)
{
    private readonly JsonSerializerOptions _options = codec.OptionsWith(MakeCanonical);

    public byte[] Encode<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, _options);

    private static void MakeCanonical(JsonTypeInfo contract)
    {
        MemberDefaults.Filter(contract, writes: _ => false);
        foreach (var (place, member) in contract.Properties.OrderBy(member => member.Name, StringComparer.Ordinal).Index())
            member.Order = place;
    }
}
