using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Actors.Cluster.Tests;

/// <summary>Compares with the <c>expected.json</c> of an archive, which a script in Python has written.</summary>
internal static class ExpectedJson
{
    public static async Task<JsonNode> ExpectedInAsync(string folder) =>
        JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(folder, "expected.json")))!;

    /// <param name="time">Seconds since 1970.</param>
    public static TimeSpan AgeOf(JsonNode? time) => DateTime.UtcNow - DateTime.UnixEpoch.AddSeconds((double)time!);

    /// <summary>A value as <c>expected.json</c> has it: a long one is replaced by its hash.</summary>
    public static string Shortened(string value) =>
        value.Length < 100 ? value : $"sha256 {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)))[..16]}";

    /// <summary>The text that Python's <c>json.dumps</c> makes of a value without control characters.</summary>
    public static string Dumped(JsonNode? value) => value switch
    {
        null => "null",
        JsonObject members => $"{{{string.Join(", ", members.Select(member => $"{Quoted(member.Key)}: {Dumped(member.Value)}"))}}}",
        JsonArray items => $"[{string.Join(", ", items.Select(Dumped))}]",
        _ => value.GetValueKind() is JsonValueKind.String ? Quoted((string)value!) : value.ToJsonString(),
    };

    /// <summary>A copy with each fraction as its text, so that 1.50 differs from 1.5.</summary>
    public static JsonNode? WithFractionsAsText(JsonNode? value) => value switch
    {
        null => null,
        JsonObject members => new JsonObject(members.Select(member => KeyValuePair.Create(member.Key, WithFractionsAsText(member.Value)))),
        JsonArray items => new JsonArray([.. items.Select(WithFractionsAsText)]),
        _ when IsFraction(value) => value.ToJsonString(),
        _ => value.DeepClone(),
    };

    public static void RequireSame(JsonNode? expected, object? found)
    {
        var actual = JsonSerializer.SerializeToNode(found);
        Assert.True(JsonNode.DeepEquals(expected, actual), $"expected {expected?.ToJsonString()}\nbut found {actual?.ToJsonString()}");
    }

    public static async Task BecomesAsync<T>(string json, Func<Task<T>> read)
    {
        var expected = JsonNode.Parse(json);
        JsonNode? found = null;
        try
        {
            await RealCluster.UntilAsync(json, async () =>
            {
                found = JsonSerializer.SerializeToNode(await read());
                return JsonNode.DeepEquals(expected, found) ? json : null;
            });
        }
        catch (TimeoutException e)
        {
            Assert.Fail($"{e.Message}\nbut found {found}");
        }
    }

    private static bool IsFraction(JsonNode value) =>
        value.GetValueKind() is JsonValueKind.Number && value.ToJsonString().ContainsAny('.', 'e', 'E');

    private static string Quoted(string text) => $"\"{string.Concat(text.Select(Escaped))}\"";

    private static string Escaped(char letter) => letter switch
    {
        '"' or '\\' => $"\\{letter}",
        > '~' => $"\\u{(int)letter:x4}",
        _ => $"{letter}",
    };
}
