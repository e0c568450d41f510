using System.Globalization;
using Actors.Replication.Operations;

namespace Actors;

/// <summary>Sharding knows each id as a text. An entity's constructor may take it as a <see cref="Guid"/> or an integer.</summary>
internal static class IdTypes
{
    private static readonly Type[] Parsed = [typeof(Guid), typeof(long), typeof(int)];

    public static string TextOf(object id) => Convert.ToString(id, CultureInfo.InvariantCulture)!;

    /// <summary>Null when the constructor takes no id.</summary>
    public static Type? Of(Type entity)
    {
        var parameters = entity.GetConstructors().SelectMany(constructor => constructor.GetParameters()).ToList();
        if (parameters.Exists(parameter => parameter.ParameterType == typeof(string)))
            return typeof(string);
        var required = entity.GetConstructors().Length == 1 ? parameters.Where(parameter => !parameter.HasDefaultValue) : [];
        return required.Select(parameter => parameter.ParameterType).FirstOrDefault(Parsed.Contains);
    }

    /// <summary>Gives all spellings of an id one text, so that <c>007</c> and <c>7</c> are one entity.</summary>
    /// <exception cref="ArgumentException">No entity of the class can have the id.</exception>
    public static string Normalize(string entity, Type? type, string id)
    {
        EntityIds.Check(entity, id);
        return type is null || type == typeof(string) ? id : TextOf(Parse(entity, type, id));
    }

    /// <exception cref="ArgumentException">The text is no value of the type.</exception>
    public static object Parse(string entity, Type type, string id) => Type.GetTypeCode(type) switch
    {
        TypeCode.String => id,
        TypeCode.Int32 when int.TryParse(id, CultureInfo.InvariantCulture, out var number) => number,
        TypeCode.Int64 when long.TryParse(id, CultureInfo.InvariantCulture, out var number) => number,
        TypeCode.Object when Guid.TryParse(id, out var guid) => guid,
        _ => throw new ArgumentException($"the id of a {entity} must be of type {type.Name}", nameof(id)).With(FailureMark.InvalidEntityId),
    };
}
