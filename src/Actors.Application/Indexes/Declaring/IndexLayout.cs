using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Reflection;
using System.Text;
using System.Text.Json.Serialization;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.Indexes;

/// <summary>What the record of an index declares. A front end knows it too, without the entity's class.</summary>
internal sealed class IndexLayout
{
    private static readonly ConcurrentDictionary<Type, IndexLayout> All = [];

    private readonly PropertyInfo[] _members;

    private IndexLayout(Type type)
    {
        Type = type;
        Name = type.GetCustomAttribute<NameAttribute>()?.Name ?? "";
        IsUnique = type.IsDefined(typeof(UniqueIndexAttribute), inherit: false);
        _members =
        [
            .. from owner in StateFields.WithBases(type).Reverse()
               from member in owner.GetProperties(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
                   .OrderBy(member => ParameterOf(member)?.Position ?? int.MaxValue).ThenBy(member => member.MetadataToken)
               select member,
        ];
        Keys =
        [
            .. from member in _members
               let key = AttributeOf<IndexKeyAttribute>(member)
               where key is not null
               select new KeyPart(member, key),
        ];
        Summed = Array.Find(_members, IsSummed);
    }

    public Type Type { get; }

    public string Name { get; }

    public bool IsUnique { get; }

    public KeyPart[] Keys { get; }

    public PropertyInfo? Summed { get; }

    /// <summary>All that stored rows depend on, such as <c>City Text totals, Since Instant descending, Name</c>.</summary>
    public string Text => field ??= (IsUnique ? "unique " : "") + string.Join(", ",
        Keys.Select(TextOf).Concat(_members.Except(Keys.Select(key => key.Member)).Select(TextOf).Order(StringComparer.Ordinal)));

    public long Hash => (long)XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(Text));

    /// <summary>Gateways offer the index under this text.</summary>
    public string Signature => field ??= $"{Name}#{Hash:x16}";

    public string WhyNotHosted => $"no entity of this node has the index {Type.Name}: implement IIndexes for it, and call AddEntity";

    public static IndexLayout Of(Type type) => All.GetOrAdd(type, static type => new IndexLayout(type));

    /// <exception cref="ConfigurationException">One line with all mistakes of the record.</exception>
    public IndexLayout RequireValid() =>
        Flaws().ToList() is [_, ..] flaws ? throw new ConfigurationException(string.Join("; ", flaws)) : this;

    /// <summary>Such a key is never unique.</summary>
    public bool HasNull(ReadOnlySpan<byte> key)
    {
        foreach (var part in Keys)
        {
            if (part.LengthIn(key) is not (> 0 and var length))
                return true;
            key = key[length..];
        }

        return false;
    }

    public IEnumerable<string> Flaws()
    {
        if (Name.Length == 0)
            yield return $"the index {Type.Name} needs a [Name]";
        if (Keys.Length == 0)
            yield return $"the index {Type.Name} has no key: mark a public member with [IndexKey]";
        foreach (var key in Keys.Where(key => key.Kind is KeyKind.None))
            yield return $"{Type.Name}.{key.Member.Name} cannot be a key: use a text, a number, an enum, a Guid, a date or a time";
        if (_members.Count(IsSummed) > 1)
            yield return $"{Type.Name} has several [Summed] members: keep one, and give each other one an index of its own";
        if (Summed is not null && KeyPart.KindOf(Summed.PropertyType) is not KeyKind.Integer)
            yield return $"{Type.Name}.{Summed.Name} cannot be [Summed]: use a long, such as one of cents";
        var parameters = Type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
        var marked = parameters.Where(each => each.IsDefined(typeof(IndexKeyAttribute)) || each.IsDefined(typeof(SummedAttribute)));
        foreach (var parameter in marked)
        {
            if (!Array.Exists(_members, member => IsOf(member, parameter)))
                yield return $"{Type.Name} marks its parameter {parameter.Name}, but has no public property with that name: add one";
        }
    }

    private static bool IsOf(PropertyInfo member, ParameterInfo parameter) =>
        member.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase);

    private static string NameOf(PropertyInfo member) => member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? member.Name;

    private static ParameterInfo? ParameterOf(PropertyInfo member) => member.DeclaringType!.GetConstructors()
        .OrderByDescending(constructor => constructor.GetParameters().Length)
        .SelectMany(constructor => constructor.GetParameters())
        .FirstOrDefault(parameter => IsOf(member, parameter));

    // In a positional record, the compiler puts the attribute on the parameter.
    private static T? AttributeOf<T>(PropertyInfo member) where T : Attribute =>
        member.GetCustomAttribute<T>() ?? ParameterOf(member)?.GetCustomAttribute<T>();

    private static bool IsSummed(PropertyInfo member) => AttributeOf<SummedAttribute>(member) is not null;

    private static string TextOf(PropertyInfo member) => NameOf(member) + (IsSummed(member) ? " summed" : "");

    private static string TextOf(KeyPart key) =>
        $"{TextOf(key.Member)} {key.Kind}{(key.IsDescending ? " descending" : "")}{(key.HasTotals ? " totals" : "")}";
}
