using System.Globalization;

namespace Actors.Membership;

/// <summary>The name of a machine (one process, one data folder) in the configuration, such as <c>n1</c>.</summary>
/// <remarks>1 to 64 characters: lower-case letters, digits, <c>-</c>, <c>_</c> and <c>.</c>, beginning with a letter or digit.</remarks>
public readonly record struct NodeId : IComparable<NodeId>
{
    private readonly string? _value;

    /// <summary>Checks and wraps <paramref name="value"/>.</summary>
    /// <exception cref="ArgumentException">The name is empty, too long or holds another character.</exception>
    public NodeId(string value) => _value = Name.Checked(value, "node name");

    /// <summary>The name; empty for the default value, which names no node.</summary>
    public string Value => _value ?? "";

    /// <summary>True for the default value, which names no node.</summary>
    public bool IsNone => _value is null;

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => string.CompareOrdinal(Value, other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value;
}

/// <summary>The name of a replicated group, such as <c>default</c>; same alphabet as <see cref="NodeId"/>.</summary>
public readonly record struct GroupId : IComparable<GroupId>
{
    /// <summary>How often a name can be created.</summary>
    internal const int MaxGeneration = 99_999;

    private const char GenerationMark = '~';

    private readonly string? _value;

    /// <summary>Checks and wraps <paramref name="value"/>.</summary>
    /// <exception cref="ArgumentException">The name is empty, too long or holds another character.</exception>
    public GroupId(string value) => _value = Membership.Name.Checked(value, "group name");

    private GroupId(GroupId name, int generation) =>
        _value = generation == 1 ? name._value : string.Create(CultureInfo.InvariantCulture, $"{name}{GenerationMark}{generation}");

    /// <summary>The name; empty for the default value, which names no group.</summary>
    public string Value => _value ?? "";

    /// <summary>The id without its generation. Applications know only this one.</summary>
    internal GroupId Name => Value.IndexOf(GenerationMark, StringComparison.Ordinal) is > 0 and var at ? new GroupId(Value[..at]) : this;

    internal int Generation => Split(Value).Generation;

    /// <summary>Reads an id that may have a generation. Null when the text is none.</summary>
    internal static GroupId? Parse(string text) => Split(text) is (var name, > 0 and var generation) && Membership.Name.IsValid(name)
        ? new GroupId(new GroupId(name), generation)
        : null;

    /// <summary>The id of a group that was deleted and created again, such as <c>carts~2</c>. The first has the plain name.</summary>
    /// <remarks>So the messages, the stored keys and the records of two generations are apart.</remarks>
    internal GroupId InGeneration(int generation) => new(Name, generation);

    private static (string Name, int Generation) Split(string text) =>
        text.IndexOf(GenerationMark, StringComparison.Ordinal) is var at && at < 0 ? (text, 1)
        : int.TryParse(text.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            && generation is > 1 and <= MaxGeneration ? (text[..at], generation) : (text, 0);

    /// <inheritdoc/>
    public int CompareTo(GroupId other) => string.CompareOrdinal(Value, other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value;
}

/// <summary>The rule for the names of nodes and groups.</summary>
internal static class Name
{
    public const int MaxLength = 64;

    public static string Checked(string value, string what)
    {
        ArgumentNullException.ThrowIfNull(value);
        if (!IsValid(value))
            throw new ArgumentException($"{what} '{value}' is not valid: 1 to {MaxLength} of a-z, 0-9, '-', '_', '.', beginning with a letter or digit");
        return value;
    }

    public static bool IsValid(string value)
    {
        if (value.Length is 0 or > MaxLength || !char.IsAsciiLetterOrDigit(value[0]))
            return false;
        foreach (var c in value)
        {
            if (!char.IsAsciiLetterLower(c) && !char.IsAsciiDigit(c) && c is not ('-' or '_' or '.'))
                return false;
        }

        return true;
    }
}
