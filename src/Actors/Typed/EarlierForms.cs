using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Actors.Typed;

/// <summary>The JSON that an earlier release may have written for a command: the same, without members at their default values.</summary>
/// <remarks>
/// A group knows a token by the hash of its command's bytes. It cannot compare commands by their types, because its replicas may run
/// different releases. So a client whose token is refused offers these forms. Each of them is read as the same command.
/// </remarks>
internal static class EarlierForms
{
    /// <summary>Each form costs an entry of the log. These are all forms of a command with four members at their defaults.</summary>
    public const int Max = 15;

    /// <summary>Forms that lack fewer and later members come first. Only a JSON codec has any.</summary>
    public static List<byte[]> Of<T>(T command, IValueCodec codec)
    {
        if (codec is not LosslessJson json)
            return [];
        List<JsonPropertyInfo> atDefault = [];
        JsonPropertyInfo[] omitted = [];
        var options = json.OptionsWith(contract => MemberDefaults.Filter(contract, Writes));
        JsonSerializer.Serialize(Stream.Null, command, options);
        var members = atDefault.Distinct().Reverse().Take(Max).ToArray();

        List<byte[]> forms = [];
        var whole = json.EncodeUnchecked(command);
        foreach (var subset in Enumerable.Range(1, members.Length).SelectMany(size => Subsets(members, size)).Take(Max))
        {
            omitted = subset;
            var form = JsonSerializer.SerializeToUtf8Bytes(command, options);
            if (IsReadAs<T>(form, whole, json))
                forms.Add(form);
        }

        return forms;

        bool Writes(JsonPropertyInfo member)
        {
            if (omitted is [])
                atDefault.Add(member);
            return !omitted.Contains(member);
        }
    }

    private static IEnumerable<JsonPropertyInfo[]> Subsets(JsonPropertyInfo[] members, int size)
    {
        foreach (var (index, first) in members.Index())
        {
            var rests = size == 1 ? [[]] : Subsets(members[(index + 1)..], size - 1);
            foreach (var rest in rests)
                yield return [first, .. rest];
        }
    }

    private static bool IsReadAs<T>(byte[] form, byte[] whole, LosslessJson json)
    {
        try
        {
            return json.EncodeUnchecked(json.Decode<T>(form)).AsSpan().SequenceEqual(whole);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;       // the member is required
        }
    }
}
