using System.Collections.Immutable;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors;

/// <summary>A few texts that say who has asked, such as the user and the tenant. They are stored with the events of an entity.</summary>
/// <remarks>It travels with each <c>Ask</c> of an entity, and on through its asks, messages, timers and effects.</remarks>
public sealed record CallerContext
{
    /// <summary>The limit of its JSON, in UTF-8.</summary>
    public const int MaxBytes = 1_024;

    private static readonly AsyncLocal<CallerContext?> Ambient = new();
    private static readonly JsonSerializerOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly ImmutableSortedDictionary<string, string> _values;

    private CallerContext(ImmutableSortedDictionary<string, string> values, string json)
    {
        _values = values;
        Json = json;
    }

    /// <summary>The context without a value. It adds no byte to a request or an event.</summary>
    public static CallerContext Empty { get; } = new(ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal), json: "");

    /// <summary>The context that an <c>Ask</c> from this code would have. In a handler, it is that of the request.</summary>
    public static CallerContext Current => Ambient.Value ?? Empty;

    /// <summary>All values by their names.</summary>
    public IReadOnlyDictionary<string, string> Values => _values;

    /// <summary>Empty without a value.</summary>
    internal string Json { get; }

    /// <summary>Null when the context has no such name.</summary>
    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <summary>A context with one value.</summary>
    /// <inheritdoc cref="With" path="/*[not(self::summary)]"/>
    public static CallerContext Of(string name, string? value) => Empty.With(name, value);

    /// <summary>A copy with one more value, or with another one for that name.</summary>
    /// <param name="name">Such as <c>user</c>.</param>
    /// <param name="value">Null leaves the name out.</param>
    /// <exception cref="OperationFailedException">The context would have more than <see cref="MaxBytes"/>.</exception>
    public CallerContext With(string name, string? value)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var values = value is null ? _values.Remove(name) : _values.SetItem(name, value);
        if (values.IsEmpty)
            return Empty;
        var json = JsonSerializer.Serialize(values, Options);
        var bytes = Encoding.UTF8.GetByteCount(json);
        return bytes <= MaxBytes
            ? new CallerContext(values, json)
            : throw new OperationFailedException(Outcome.TooLarge, $"with '{name}', the context has {bytes} bytes: keep it to {MaxBytes}");
    }

    /// <summary>Makes this the <see cref="Current"/> context of the calling code and its tasks, until the result is disposed.</summary>
    public IDisposable Enter()
    {
        var scope = new Scope(Current);
        MakeCurrent();
        return scope;
    }

    /// <summary>True when both have the same values.</summary>
    public bool Equals(CallerContext? other) => Json == other?.Json;

    /// <inheritdoc/>
    public override int GetHashCode() => Json.GetHashCode(StringComparison.Ordinal);

    /// <summary>The values as a JSON object.</summary>
    public override string ToString() => Json.Length > 0 ? Json : "{}";

    /// <exception cref="MalformedException">The text is too long, or no JSON object of texts.</exception>
    internal static CallerContext Parse(string json)
    {
        if (json.Length == 0)
            return Empty;
        try
        {
            var fits = Encoding.UTF8.GetByteCount(json) <= MaxBytes;
            var values = fits ? JsonSerializer.Deserialize<Dictionary<string, string?>>(json) : null;
            if (values is not null && !values.ContainsValue(null))
                return new CallerContext(Empty._values.AddRange(values!), json);
        }
        catch (JsonException)
        {
            // The next line says what is right.
        }

        throw new MalformedException($"a context must be a JSON object of texts, with at most {MaxBytes} bytes");
    }

    /// <summary>It lasts until the end of the calling <c>async</c> method.</summary>
    internal void MakeCurrent()
    {
        if (!ReferenceEquals(Current, this))
            Ambient.Value = this;
    }

    private sealed class Scope(CallerContext earlier) : IDisposable
    {
        public void Dispose() => earlier.MakeCurrent();
    }
}
