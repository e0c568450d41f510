using System.Globalization;
using Akka.Configuration;

namespace Actors.Hosting.Configuration.Hocon;

/// <summary>A line of a file. With line 0, it is a key in the configuration of .NET.</summary>
internal readonly record struct Origin(string File, int Line)
{
    /// <summary>An error about this line.</summary>
    public ConfigurationException Fault(string what) => new($"{this}: {what}");

    /// <summary>As <c>config/n1.conf:7</c>.</summary>
    public override string ToString() => Line == 0 ? File : string.Create(CultureInfo.InvariantCulture, $"{File}:{Line}");
}

/// <summary>A value of a HOCON file, as it is written or with its substitutions resolved.</summary>
internal abstract class HoconNode(Origin origin)
{
    public Origin Origin { get; } = origin;
}

/// <summary>A text, a number, a switch or null. In HOCON, the program that reads the setting decides which.</summary>
internal sealed class TextNode(string value, Origin origin, string? comment = null) : HoconNode(origin)
{
    public string Value { get; } = value;

    /// <summary>A comment that begins directly after a value without quotes, such as <c>//n1</c> in <c>data//n1</c>. Otherwise null.</summary>
    public string? Comment { get; } = comment;

    /// <summary>True for a text without quotes, which may be a switch.</summary>
    public bool IsPlain { get; init; }

    /// <summary>True for spaces between two values. They count only between texts.</summary>
    public bool IsBlank { get; init; }
}

/// <summary>A list such as <c>[n1, n2]</c>.</summary>
internal sealed class ListNode(IReadOnlyList<HoconNode> items, Origin origin) : HoconNode(origin)
{
    public IReadOnlyList<HoconNode> Items { get; } = items;
}

/// <summary>A substitution such as <c>${actors.node}</c> or <c>${?HOME}</c>.</summary>
/// <param name="path">The names as written.</param>
/// <param name="root">The path of the block that includes the file. Empty for the main file.</param>
/// <param name="isOptional">True when the target may be missing.</param>
/// <param name="origin">The line.</param>
internal sealed class ReferenceNode(string[] path, string[] root, bool isOptional, Origin origin) : HoconNode(origin)
{
    public string[] Path { get; } = path;

    public string[] Root { get; } = root;

    public bool IsOptional { get; } = isOptional;

    public override string ToString() => $"${{{(IsOptional ? "?" : "")}{string.Join('.', Path)}}}";
}

/// <summary>Adjacent values that form one value: texts are joined, lists appended, blocks merged.</summary>
internal sealed class JoinedNode(IReadOnlyList<HoconNode> parts, Origin origin) : HoconNode(origin)
{
    public IReadOnlyList<HoconNode> Parts { get; } = parts;
}

/// <summary>A block of named values.</summary>
internal sealed class BlockNode(Origin origin) : HoconNode(origin)
{
    private readonly Dictionary<string, HoconField> _fields = [];

    /// <summary>The fields in the order in which they first appear.</summary>
    public IReadOnlyDictionary<string, HoconField> Fields => _fields;

    /// <summary>Sets the field at <paramref name="path"/> once more. The new value merges with the earlier ones or replaces them.</summary>
    public void Set(ReadOnlySpan<string> path, HoconNode value)
    {
        if (path.Length > 1)
        {
            var inner = new BlockNode(value.Origin);
            inner.Set(path[1..], value);
            value = inner;
        }

        if (!_fields.TryGetValue(path[0], out var field))
            _fields.Add(path[0], field = new HoconField());
        field.Add(value);
    }

    /// <summary>Sets everything that <paramref name="later"/> sets.</summary>
    public void Merge(BlockNode later)
    {
        foreach (var (name, field) in later._fields)
        {
            if (field.Replaces)
                _fields[name] = new HoconField { Replaces = true };
            foreach (var value in field.Values)
                Set([name], value);
        }
    }
}

/// <summary>The values of one name, in order. More than one remains only when a substitution decides the result.</summary>
internal sealed class HoconField
{
    private readonly List<HoconNode> _values = [];

    public IReadOnlyList<HoconNode> Values => _values;

    /// <summary>The field has had a text or a list. So it does not merge with the field of an earlier block, even if it is a block now.</summary>
    public bool Replaces { get; set; }

    public void Add(HoconNode value)
    {
        if (value is BlockNode block && _values is [.., BlockNode last])
        {
            last.Merge(block);
            return;
        }

        if (value is TextNode or ListNode || _values is [TextNode or ListNode] && value is BlockNode)
            _values.Clear();        // the earlier values cannot be part of the result
        Replaces |= value is TextNode or ListNode;
        _values.Add(value);
    }
}
