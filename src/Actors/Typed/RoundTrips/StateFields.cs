using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace Actors.Typed.RoundTrips;

/// <summary>Finds the fields that hold the state of a value: all but those that the application has marked as ignored or derived.</summary>
/// <param name="derived">Members that count as marked with <see cref="DerivedAttribute"/>.</param>
/// <param name="includesIgnored">True also finds the members that JSON ignores.</param>
internal sealed class StateFields(IReadOnlyCollection<Place> derived, bool includesIgnored = false)
{
    public const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private readonly ConcurrentDictionary<Type, FieldInfo[]> _fields = [];

    public static IEnumerable<Type> WithBases(Type type)
    {
        for (var each = type; each is not null; each = each.BaseType)
            yield return each;
    }

    /// <summary>True for the types of .NET and Akka. An application cannot mark their fields, and their equality is reliable.</summary>
    public static bool IsOfPlatform(Type type) =>
        type.Assembly == typeof(Akka.Actor.Address).Assembly || $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    /// <summary>The name in the source. For a field of the compiler, it is that of the property or parameter.</summary>
    public static string NameOf(MemberInfo member) =>
        member.Name is ['<', ..] name ? name[1..name.LastIndexOf('>')] : member.Name.TrimEnd('@');

    /// <summary>True when the usual conventions for names make the field the storage of the member.</summary>
    public static bool IsNamedAfter(FieldInfo field, MemberInfo member)
    {
        var name = NameOf(field);
        var bare = name.StartsWith("m_", StringComparison.Ordinal) ? name[2..] : name.TrimStart('_');
        return bare.Equals(member.Name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>False for a property that is only a view. To ignore it does not mean to ignore the field behind it.</summary>
    public static bool HasStorage(MemberInfo member) =>
        member is FieldInfo or PropertyInfo { CanWrite: true }
        || member.DeclaringType!.GetField($"<{member.Name}>k__BackingField", Own) is not null;

    public static bool IsIgnoredByJson(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting;

    public static bool IsIgnoredByFallback(MemberInfo member) =>
        member.IsDefined(typeof(Newtonsoft.Json.JsonIgnoreAttribute))
        || member.IsDefined(typeof(IgnoreDataMemberAttribute))
        || member.IsDefined(typeof(NonSerializedAttribute));

    /// <summary>In the order of their names, because all replicas must name the same field.</summary>
    public FieldInfo[] Of(Type type) => _fields.GetOrAdd(type, static (type, self) => self.Find(type), this);

    public bool IsDerived(MemberInfo member) =>
        member.IsDefined(typeof(DerivedAttribute)) || derived.Contains(new Place(member.DeclaringType!, NameOf(member)));

    private FieldInfo[] Find(Type type)
    {
        var members = WithBases(type).SelectMany(each => each.GetMembers(Own)).ToList();
        var ignored = members.FindAll(member => member is EventInfo || (member is PropertyInfo && IsIgnored(member)));
        return
        [
            .. members.OfType<FieldInfo>()
                .Where(field => !IsIgnored(field) && !ignored.Exists(member => IsNamedAfter(field, member)))
                .OrderBy(field => field.Name, StringComparer.Ordinal),
        ];
    }

    private bool IsIgnored(MemberInfo member)
    {
        var isLeftOut = !includesIgnored && (IsIgnoredByJson(member) || IsIgnoredByFallback(member));
        return IsDerived(member) || (isLeftOut && HasStorage(member));
    }
}
