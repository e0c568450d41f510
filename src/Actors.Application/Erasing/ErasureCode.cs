using System.Reflection;
using Actors.EntityRuntime;
using Actors.Hosting.Projections;
using Akka.Configuration;

namespace Actors.Erasing;

/// <summary>Reads from the compiled code which entities erase themselves, and which projections act on that.</summary>
internal static class ErasureCode
{
    public static bool IsImpersonal(IDeclaresProjection projection) =>
        projection.Class.IsDefined(typeof(KeepsNoPersonalDataAttribute), inherit: false);

    /// <summary>True when the projection gets erasures, and its code or a method that it calls names their type.</summary>
    public static bool HandlesErasures(IDeclaresProjection projection)
    {
        var walk = new CodeWalk(projection.Class);
        return projection.ReadsErasures && walk.From(walk.OwnMethods(), follows: _ => true)
            .SelectMany(method => method.Instructions).Any(each => NamesErasure(each.Operand));
    }

    /// <param name="projections">Those that read the journal of the entities.</param>
    /// <exception cref="ConfigurationException">A projection would keep the data of erased entities.</exception>
    public static void RequireHandled(IEnumerable<HostedClass> entities, IEnumerable<IDeclaresProjection> projections)
    {
        var personal = projections.Where(projection => !IsImpersonal(projection)).ToList();
        List<HostedClass> erasing = personal.Count == 0 ? [] : [.. entities.Where(entity => Erases(entity.Class.Type))];
        var mistakes =
            from projection in personal
            let entity = erasing.Find(each => projection.Entity is null || projection.Entity == each.Class.Type)
            where entity is not null && !HandlesErasures(projection)
            select $"the projection '{projection.ProjectionName}' would keep what {entity.Class.Type.Name} erases: {FixFor(projection)}, "
                + $"or mark {projection.Class.Name} with [KeepsNoPersonalData]";
        if (mistakes.ToList() is [_, ..] lines)
            throw new ConfigurationException(string.Join("; ", lines));
    }

    private static string FixFor(IDeclaresProjection projection) => projection switch
    {
        { ReadsErasures: true } => "handle EntityErased",
        { Source.TagName: "" } => "set ReadsErasures in its settings and handle EntityErased",
        _ => "an erasure has no tag, so read that class or all events and handle EntityErased",
    };

    // Only the class itself can call a protected method.
    private static bool Erases(Type entity)
    {
        var walk = new CodeWalk(entity);
        return walk.OwnMethods().SelectMany(method => walk.Read(method).Instructions)
            .Any(each => each.Operand is MethodInfo { Name: "Erase" } called && called.DeclaringType == typeof(DurableEntity));
    }

    private static bool NamesErasure(object? operand) => operand switch
    {
        Type type => type == typeof(EntityErased),
        MethodInfo { IsGenericMethod: true } method => method.GetGenericArguments().Contains(typeof(EntityErased)),
        MethodBase method => method.GetParameters().Any(parameter => parameter.ParameterType == typeof(EntityErased)),
        _ => false,
    };
}
