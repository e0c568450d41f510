using System.Linq.Expressions;
using Actors.Persistence.IndexStore;
using Actors.Replication.Operations;

namespace Actors.Indexes;

/// <summary>The bytes that one part of a key may have: from some on, and below others.</summary>
/// <param name="IsEquality">True when <paramref name="From"/> is the only value.</param>
internal sealed record KeyBounds(int Part, byte[] From, byte[] To, bool IsEquality = false)
{
    /// <summary>True for the texts that begin with <see cref="From"/>.</summary>
    public bool IsBeginning { get; init; }

    /// <summary>As in C#, null is neither less nor greater than anything.</summary>
    /// <exception cref="ArgumentException">No key can have the value.</exception>
    public static KeyBounds Of(IndexLayout layout, int part, ExpressionType comparison, object? value)
    {
        var key = layout.Keys[part];
        var bytes = BytesOf(key, value);
        if (comparison is ExpressionType.Equal)
            return new KeyBounds(part, bytes, IndexKeys.End(bytes), IsEquality: true);
        if (comparison is ExpressionType.NotEqual)
            return new KeyBounds(part, key.AnyValue, IndexKeys.End(key.AnyValue));
        if (value is null)
            return new KeyBounds(part, bytes, To: bytes);

        var isAbove = comparison is ExpressionType.GreaterThan or ExpressionType.GreaterThanOrEqual;
        var hasValue = comparison is ExpressionType.GreaterThanOrEqual or ExpressionType.LessThanOrEqual;
        return isAbove == key.IsDescending
            ? new KeyBounds(part, key.AnyValue, hasValue ? IndexKeys.End(bytes) : bytes)
            : new KeyBounds(part, hasValue ? bytes : IndexKeys.End(bytes), IndexKeys.End(key.AnyValue));
    }

    /// <inheritdoc cref="Of" path="/exception"/>
    public static KeyBounds StartingWith(IndexLayout layout, int part, string? beginning)
    {
        var bytes = BytesOf(layout.Keys[part], beginning ?? throw KeyFilter.Invalid("StartsWith has got null: pass a text"))[..^1];
        return new KeyBounds(part, bytes, IndexKeys.End(bytes)) { IsBeginning = true };
    }

    private static byte[] BytesOf(KeyPart key, object? value)
    {
        try
        {
            var bytes = key.BytesOf(value);
            return bytes.Length <= IndexLimits.KeyBytes
                ? bytes
                : throw new ArgumentException($"a key may have {IndexLimits.KeyBytes} bytes, and {key.Member.Name} has {bytes.Length}");
        }
        catch (ArgumentException e)
        {
            throw KeyFilter.Invalid(e.Message);
        }
    }
}

/// <summary>The one range of keys that some conditions allow: equalities on the leading parts, and then at most one range.</summary>
internal sealed class KeyFilter
{
    private readonly IndexLayout _layout;
    private readonly KeyBounds[] _conditions;

    /// <exception cref="NotSupportedException">The rows are not adjacent in the index.</exception>
    public KeyFilter(IndexLayout layout, KeyBounds[] conditions)
    {
        _layout = layout;
        _conditions = conditions;
        var isEmpty = false;
        byte[] from = [];
        byte[] to = [byte.MaxValue];
        while (Array.FindAll(conditions, each => each.Part == Equalities) is [_, ..] ofPart)
        {
            var lowest = ofPart.Select(each => each.From).Aggregate((a, b) => a.SequenceCompareTo(b) > 0 ? a : b);
            var highest = ofPart.Select(each => each.To).Aggregate((a, b) => a.SequenceCompareTo(b) < 0 ? a : b);
            isEmpty |= lowest.SequenceCompareTo(highest) >= 0;
            from = [.. Prefix, .. lowest];
            to = [.. Prefix, .. highest];
            if (Array.Find(ofPart, each => each.IsEquality) is not { } equality)
                break;
            Prefix = [.. Prefix, .. equality.From];
            FirstPart = Equalities == 0 ? Prefix.Length : FirstPart;
            Equalities++;
        }

        if (Array.Find(conditions, each => each.Part > Equalities) is { } beyond)
        {
            throw new NotSupportedException($"the index '{layout.Name}' is ordered by {layout.Keys[Equalities].Member.Name} before "
                + $"{layout.Keys[beyond.Part].Member.Name}: compare that with ==, or declare an index with another order");
        }

        From = from;
        To = isEmpty ? from : to;
        HasRange = isEmpty || Array.Exists(conditions, each => each.Part == Equalities);
    }

    /// <summary>The number of the leading parts that have one value.</summary>
    public int Equalities { get; }

    /// <summary>Their bytes.</summary>
    public byte[] Prefix { get; } = [];

    /// <summary>False when the filter takes all keys with the prefix.</summary>
    public bool HasRange { get; }

    public byte[] From { get; }

    public byte[] To { get; }

    /// <summary>The bytes of each <c>StartsWith</c>.</summary>
    public IEnumerable<byte> Beginnings => _conditions.Where(each => each.IsBeginning).SelectMany(each => each.From);

    /// <summary>True when the journal has a count and a sum of exactly these rows.</summary>
    public bool HasTotal => !HasRange && (Equalities == 0 || _layout.Keys[Equalities - 1].HasTotals);

    private int FirstPart { get; }

    /// <summary>A mistake of the caller, which a web request answers with 400.</summary>
    public static ArgumentException Invalid(string reason) => new ArgumentException(reason).With(FailureMark.InvalidQuery);

    public KeyFilter And(IEnumerable<KeyBounds> more) => new(_layout, [.. _conditions, .. more]);

    /// <param name="after">See <see cref="IndexCursor"/>. Null or empty for the first page.</param>
    /// <exception cref="ArgumentException">The size or the cursor is refused.</exception>
    public IndexRead Page(int size, string? after, bool allowsStale)
    {
        if (size is < 1 or > IndexLimits.PageRows)
            throw Invalid($"a page may have 1 to {IndexLimits.PageRows} rows, and not {size}");
        var read = new IndexRead(IndexReadKind.Rows, From, To, size, allowsStale) { FirstPart = FirstPart };
        return string.IsNullOrEmpty(after) ? read : read.After(IndexCursor.Read(after, _layout, this));
    }

    public IndexRead Total(bool allowsStale) => new(HasTotal ? IndexReadKind.Total : IndexReadKind.Count, From, To, Limit: 0, allowsStale);

    /// <summary>Null after the last page.</summary>
    public string? CursorAfter(IndexAnswer page) => page.Last.IsEmpty ? null : IndexCursor.Write(page.Last.Span, _layout, this);
}
