using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Settings;

/// <summary>The headers that an edge sets or removes, in responses or in requests to the origin.</summary>
internal sealed partial class HeaderRules(HeaderRules.Rule[] rules)
{
    /// <summary>They frame a message, or the cache depends on them.</summary>
    private static readonly HashSet<string> Reserved = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Keep-Alive", "TE", "Trailer", "Transfer-Encoding", "Upgrade", "Expect", "Host", "Content-Length", "Content-Encoding",
        "Content-Range", "Range", "If-Range", "If-None-Match", "If-Modified-Since", "Age", "Date", "Cache-Status", "CDN-Loop",
        "Actors-Edge",
    };

    public bool IsEmpty => rules.Length == 0;

    /// <param name="blocks">For each header, the first block that names it counts.</param>
    public static HeaderRules Read(string key, params SettingsBlock[] blocks) => new([..
        blocks.SelectMany(block => RulesOf(block.Block(key, "set", "default", "remove")))
            .DistinctBy(rule => rule.Name, StringComparer.OrdinalIgnoreCase)]);

    public bool Adds(string name) =>
        Array.Exists(rules, rule => rule.Value is not null && rule.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    public void Apply(int status, IHeaderDictionary response)
    {
        foreach (var rule in rules)
        {
            if (!rule.ActsOn(status) || (rule.IsDefault && response.ContainsKey(rule.Name)))
                continue;
            var keepsCodings = rule.WouldDropCodings && AcceptedCodings.AreInVary(response.Vary);
            response[rule.Name] = rule.Value;
            if (keepsCodings)
                AcceptedCodings.AddToVary(response);
        }
    }

    /// <summary>The same for the stored lines of a hit.</summary>
    public void Apply(int status, ReadOnlySpan<byte> lines, IBufferWriter<byte> output)
    {
        Span<bool> stays = stackalloc bool[rules.Length];
        var keepsCodings = false;
        while (!IsEmpty && lines.IndexOf((byte)'\n') + 1 is > 0 and var end)
        {
            var i = rules.Length - 1;
            var name = lines[..lines.IndexOf((byte)':')];
            while (i >= 0 && !Ascii.EqualsIgnoreCase(name, rules[i].Name))
                i--;
            if (i < 0 || (stays[i] = rules[i].IsDefault || !rules[i].ActsOn(status)))
                output.Write(lines[..end]);
            else if (rules[i].WouldDropCodings)
                keepsCodings |= AcceptedCodings.AreInVary(Encoding.Latin1.GetString(lines[(name.Length + 1)..end]).Trim());
            lines = lines[end..];
        }

        output.Write(lines);
        for (var i = 0; i < rules.Length; i++)
        {
            if (!stays[i] && rules[i].ActsOn(status))
                output.Write(rules[i].Line);
        }

        if (keepsCodings)
            output.Write("Vary: Accept-Encoding\r\n"u8);
    }

    public void Apply(HttpRequestMessage request)
    {
        foreach (var rule in rules)
        {
            var isThere = request.Headers.NonValidated.Contains(rule.Name);
            if (isThere && rule.IsDefault)
                continue;
            if (isThere)
                request.Headers.Remove(rule.Name);
            if (rule.Value is not null && !request.Headers.TryAddWithoutValidation(rule.Name, rule.Value)
                && request.Content?.Headers is { } ofContent && !ofContent.NonValidated.Contains(rule.Name))
                ofContent.TryAddWithoutValidation(rule.Name, rule.Value);
        }
    }

    /// <summary>Removes the viewer's values that the origin will not see. They then keep no answer from being shared.</summary>
    public void RemoveFrom(IHeaderDictionary request)
    {
        foreach (var rule in rules)
        {
            if (!rule.IsDefault)
                request.Remove(rule.Name);
        }
    }

    public override string ToString() => string.Join(',', rules.Select(rule => $"{rule.Name}{(rule.IsDefault ? '?' : ':')}{rule.Value}"));

    private static IEnumerable<Rule> RulesOf(SettingsBlock block) =>
    [
        .. Values(block, "set"),
        .. block.Words("remove").Select(name => new Rule(Checked(block, "remove", name), null, IsDefault: false)),
        .. Values(block, "default"),
    ];

    private static IEnumerable<Rule> Values(SettingsBlock block, string key) =>
        from name in block.Block(key).Names
        let value = block.Block(key).Text(name, "")
        select value.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? throw block.Block(key).Fault(name, "is not the value of a header: write one line of ASCII")
            : new Rule(Checked(block, key, name), value, IsDefault: key == "default");

    private static string Checked(SettingsBlock block, string key, string name) =>
        !HeaderName().IsMatch(name) ? throw block.Fault(key, $"has '{name}', which is not the name of a header: write such as X-Powered-By")
        : Reserved.Contains(name) ? throw block.Fault(key, $"has {name}, which only the edge may change: leave it out")
        : name;

    [GeneratedRegex(@"^[A-Za-z0-9_.-]{1,100}\z")]
    private static partial Regex HeaderName();

    /// <param name="Value">Null removes the header.</param>
    /// <param name="IsDefault">A header that is there stays.</param>
    internal sealed record Rule(string Name, string? Value, bool IsDefault)
    {
        private readonly bool _isLifetime = Name.ToLowerInvariant() is "cache-control" or "expires";

        public byte[] Line { get; } = Value is null ? [] : Encoding.ASCII.GetBytes($"{Name}: {Value}\r\n");

        /// <summary>A cache in front would then give a compressed body to clients that cannot read it.</summary>
        public bool WouldDropCodings { get; } =
            Name.Equals("Vary", StringComparison.OrdinalIgnoreCase) && Value is not null && !AcceptedCodings.AreInVary(Value);

        /// <summary>An error keeps its own lifetime, so that no browser remembers a 404 for a year.</summary>
        public bool ActsOn(int status) => status < 400 || !_isLifetime;
    }
}
