using System.Globalization;
using Actors.Hosting.Configuration.Hocon;
using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Actors.Hosting.Configuration;

/// <summary>A HOCON block that is read strictly: every key must be known, and every value must have the right form.</summary>
/// <remarks>Each error is a <see cref="ConfigurationException"/> with one line that begins with the path of the setting.</remarks>
internal sealed class SettingsBlock
{
    private readonly string _path;
    private readonly IReadOnlyDictionary<string, HoconValue> _values;
    private readonly List<string>? _asked;      // in KeysReadBy

    private SettingsBlock(string path, IReadOnlyDictionary<string, HoconValue> values, List<string>? asked = null)
    {
        _path = path;
        _values = values;
        _asked = asked;
    }

    /// <summary>Collects unknown keys and malformed values. Null when the first mistake should be thrown.</summary>
    private Mistakes? Mistakes { get; init; }

    /// <summary>The keys that <paramref name="read"/> looks for in a block, in that order.</summary>
    public static string[] KeysReadBy(Action<SettingsBlock> read)
    {
        var asked = new List<string>();
        read(new SettingsBlock("", new Dictionary<string, HoconValue>(), asked));
        return [.. asked.Distinct()];
    }

    /// <summary>The block at <paramref name="path"/> of <paramref name="config"/>. It may contain only the keys <paramref name="known"/>.</summary>
    public static SettingsBlock Of(Config config, string path, params string[] known) => Of(config, path, known, mistakes: null);

    /// <summary>A block that adds its mistakes to <paramref name="mistakes"/>, and continues with the defaults.</summary>
    public static SettingsBlock Of(Config config, string path, string[] known, Mistakes? mistakes)
    {
        var value = config.IsEmpty ? null : config.GetValue(path);
        if (value is null)
            throw new ConfigurationException($"{path} is missing: this block has the settings of this node");
        return Of(value, path, known, mistakes);
    }

    /// <summary>The path of the block, such as <c>actors.groups.default</c>.</summary>
    public string Path => _path;

    /// <summary>The names in this block, in alphabetical order. The user chooses them.</summary>
    public IReadOnlyList<string> Names => [.. _values.Keys.Order(StringComparer.Ordinal)];

    /// <summary>True when <paramref name="key"/> is set.</summary>
    public bool Has(string key)
    {
        _asked?.Add(key);
        return _values.ContainsKey(key);
    }

    /// <summary>The block under <paramref name="key"/>. Empty when it is not set. Without known keys, its keys are names that the user chooses.</summary>
    public SettingsBlock Block(string key, params string[] known) =>
        _values.TryGetValue(key, out var value)
            ? Of(value, PathOf(key), known, Mistakes)
            : new SettingsBlock(PathOf(key), new Dictionary<string, HoconValue>());

    /// <summary>The blocks of a list such as <c>[{ path = a }, { path = b }]</c>, in order; none when it is not set.</summary>
    public IReadOnlyList<SettingsBlock> Blocks(string key, params string[] known)
    {
        if (!_values.TryGetValue(key, out var value))
            return [];
        if (value.IsString() || value.IsObject())
            throw Fault(key, "is not a list: write [{ ... }, { ... }]");
        return [.. value.GetArray().Select((item, i) => Of(item, string.Create(CultureInfo.InvariantCulture, $"{PathOf(key)}[{i}]"), known))];
    }

    /// <summary>True when <paramref name="key"/> has a block, and not a list or a single value.</summary>
    public bool IsBlock(string key) => _values[key] is var value && !value.IsString() && !value.IsArray() && value.IsObject();

    /// <summary>True when <paramref name="key"/> has a single value.</summary>
    public bool IsText(string key) => _values[key].IsString();

    /// <summary>The text under <paramref name="key"/>.</summary>
    /// <param name="key">The setting.</param>
    /// <param name="meaning">What the setting means, with an example, to explain a missing setting.</param>
    public string Text(string key, string meaning) =>
        _values.TryGetValue(key, out var value) ? TextOf(key, value) : throw Fault(key, $"is missing: {meaning}");

    /// <summary>A comment directly after the text under <paramref name="key"/>, such as <c>//n1</c> in <c>data//n1</c>. Otherwise null.</summary>
    public string? CommentBehind(string key) => Written(key)?.Comment;

    /// <summary>A duration such as <c>300 ms</c>; a number without a unit is refused, unless it is 0, because its meaning is not clear.</summary>
    public TimeSpan Duration(string key, TimeSpan otherwise) => ValueOr(key, DurationAt, otherwise);

    private TimeSpan DurationAt(string key)
    {
        var (text, number, unit) = Quantity(key);
        if (number is > 0 && unit.Length == 0)
            throw Fault(key, $"= {text} has no unit: write {text} ms, or another of ms, s, m, h, d");
        if (number is null || (number == 0 && unit.Length == 0 ? 1 : Units.Milliseconds(unit)) is not { } milliseconds)
            throw Fault(key, $"= {text} is not a duration: write a number and ms, s, m, h or d, such as 300 ms");
        if (number.Value * milliseconds > TimeSpan.MaxValue.TotalMilliseconds / 2)
            throw Fault(key, $"= {text} is too long");
        return TimeSpan.FromMilliseconds(number.Value * milliseconds);
    }

    /// <summary>A number of bytes, such as <c>65536</c> or <c>16 MiB</c>.</summary>
    public long Bytes(string key, long otherwise) => ValueOr(key, BytesAt, otherwise);

    private long BytesAt(string key)
    {
        var (text, number, unit) = Quantity(key);
        if (number is not null && Units.Ambiguous(unit) is var (thousands, powersOf2))
            throw Fault(key, $"= {text} has two readings: write {number} {thousands} for thousands, or {number} {powersOf2} for powers of 1024");
        if (number is null || Units.Bytes(unit) is not { } bytes)
            throw Fault(key, $"= {text} is not a number of bytes: write such as 65536, 64 KiB or 16 MiB");
        if (number.Value * bytes > long.MaxValue / 2)
            throw Fault(key, $"= {text} is too large");
        return (long)(number.Value * bytes);
    }

    /// <summary>A number of bytes that fits into 32 bits.</summary>
    public int SmallBytes(string key, int otherwise)
    {
        var bytes = Bytes(key, otherwise);
        return bytes <= int.MaxValue ? (int)bytes : throw Fault(key, $"= {TextOf(key, _values[key])} is too large: at most {int.MaxValue} bytes");
    }

    /// <summary>A whole number.</summary>
    public int Count(string key, int otherwise) => ValueOr(key, CountAt, otherwise);

    private int CountAt(string key)
    {
        var text = TextOf(key, _values[key]);
        return decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var count) && count == decimal.Truncate(count) && count is >= int.MinValue and <= int.MaxValue
            ? (int)count
            : throw Fault(key, $"= {text} is not a whole number from {int.MinValue} to {int.MaxValue}");
    }

    /// <summary>A TCP port. Null when it is not set.</summary>
    public int? Port(string key) => !Has(key) ? null : CountAt(key) is >= 1 and <= 65_535 and var port ? port : throw Fault(key, $"= {Text(key, "")} is not a port: 1 to 65535");

    /// <summary>A host to listen on. Loopback when it is not set.</summary>
    public string Host(string key) => !Has(key) ? "127.0.0.1" : NodeAddress.TryParseHost(Text(key, ""), out var host, out var error) ? host : throw Fault(key, $"= {Text(key, "")} {error}");

    /// <summary>One of the words, in any letter case. The first word when it is not set.</summary>
    public string Word(string key, string[] words)
    {
        var word = Has(key) ? Text(key, "") : words[0];
        return Array.Find(words, known => known.Equals(word, StringComparison.OrdinalIgnoreCase)) ?? throw Fault(key, $"= {word} is not known; {Nearest.Hint(word, words)}");
    }

    /// <summary>The meaning of one of the words. When it is not set: <paramref name="otherwise"/>, or the meaning of the first word.</summary>
    public T Word<T>(string key, Dictionary<string, T> words, T? otherwise = null) where T : struct =>
        !Has(key) && otherwise is { } usual ? usual : words[Word(key, [.. words.Keys])];

    /// <summary>A part of the whole, from 0 to 1.</summary>
    public double Share(string key, double otherwise) => ValueOr(key, ShareAt, otherwise);

    private double ShareAt(string key)
    {
        var text = TextOf(key, _values[key]);
        return double.TryParse(text, NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent, CultureInfo.InvariantCulture, out var share) && share <= 1
            ? share
            : throw Fault(key, $"= {text} is not a share: write a number from 0 to 1, such as 0.01");
    }

    /// <summary>on or off.</summary>
    public bool Switch(string key, bool otherwise) => ValueOr(key, SwitchAt, otherwise);

    private bool SwitchAt(string key)
    {
        var text = TextOf(key, _values[key]);
        return text.ToLowerInvariant() switch
        {
            "on" or "true" or "yes" => true,
            "off" or "false" or "no" => false,
            _ => throw Fault(key, $"= {text} is not a switch: write on or off"),
        };
    }

    /// <summary>The texts of a list such as <c>[n1, n2]</c>, or of a block that numbers them, as <c>members.0 = n1</c> does.</summary>
    public IReadOnlyList<string> List(string key)
    {
        var value = _values.GetValueOrDefault(key) ?? throw Fault(key, "is missing: write a list such as [n1, n2]");
        if (value.GetObject() is { Items: { Count: > 0 } items } && items.Keys.All(name => int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out _)))
            return [.. items.OrderBy(item => int.Parse(item.Key, CultureInfo.InvariantCulture)).Select(item => TextOf(key, item.Value))];
        if (Written(key) is { Origin: { Line: 0, File: var sectionKey } })
            throw Fault(key, $"is not a list: number its items, as {sectionKey}:0 and {sectionKey}:1");
        if (value.IsString() || value.IsObject())
            throw Fault(key, "is not a list: write [n1, n2]");
        return [.. value.GetArray().Where(v => !v.IsEmpty).Select(v => TextOf(key, v))];
    }

    /// <summary>An error about <paramref name="key"/>. It names the file and line, if the setting comes from a file.</summary>
    public ConfigurationException Fault(string key, string what) => new($"{PathOf(key)} {what}{(Written(key) is { } written ? $" ({written.Origin})" : "")}");

    /// <summary>The block <paramref name="value"/>. Errors call it <paramref name="path"/>.</summary>
    public static SettingsBlock Of(HoconValue value, string path, string[] known, Mistakes? mistakes = null)
    {
        if (!value.IsObject())
            throw new ConfigurationException($"{path} is not a block: write {path} {{ ... }}");
        var items = value.GetObject().Items.Where(item => !IsNull(item.Value)).ToDictionary();
        var found = mistakes ?? new Mistakes();
        foreach (var unknown in items.Keys.Where(key => known.Length > 0 && !known.Contains(key)).Order(StringComparer.Ordinal).ToList())
        {
            found.Add($"{path}.{unknown} is not a setting; {Nearest.Hint(unknown, known)}");
            if (Nearest.To(unknown, known) is { } meant)
                items.TryAdd(meant, items[unknown]);        // otherwise it would be reported as missing too
        }

        if (mistakes is null)
            found.ThrowIfAny();
        return new SettingsBlock(path, items) { Mistakes = mistakes };
    }

    private T ValueOr<T>(string key, Func<string, T> read, T otherwise)
    {
        try
        {
            return Has(key) ? read(key) : otherwise;
        }
        catch (ConfigurationException e) when (Mistakes is not null)
        {
            Mistakes.Add(e);
            return otherwise;
        }
    }

    /// <summary>True for <c>null</c>, which removes a setting of an included file.</summary>
    private static bool IsNull(HoconValue value) => value.IsString() && value.GetString() is null;

    private WrittenText? Written(string key) => _values.TryGetValue(key, out var value) && value.Values is [WrittenText written, ..] ? written : null;

    private (string Text, double? Number, string Unit) Quantity(string key)
    {
        var text = TextOf(key, _values[key]);
        var digits = text.TakeWhile(c => char.IsAsciiDigit(c) || c == '.').Count();
        var isNumber = double.TryParse(text.AsSpan(0, digits), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number);
        return (text, isNumber ? number : null, text[digits..].Trim());
    }

    private string TextOf(string key, HoconValue value)
    {
        if (!value.IsString())
        {
            throw Fault(key, value.GetObject() is not { Items: var items } ? "is a list, but needs a single value"
                : "is a block, but needs a single value" + (items.Count == 0 ? "" : $"; write a name with dots in quotes, such as \"{key}.{items.Keys.First()}\""));
        }

        return value.GetString() is { Length: > 0 } text ? text : throw Fault(key, "is empty");
    }

    private string PathOf(string key) => $"{_path}.{key}";
}
