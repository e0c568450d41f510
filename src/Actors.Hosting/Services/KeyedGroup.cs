using Actors.Typed;

namespace Actors.Hosting;

/// <summary>A group or keyspace that the services find by a type.</summary>
/// <param name="Codec">Gives the codec of a typed state machine.</param>
internal sealed record KeyedGroup(string Name, Func<IValueCodec> Codec)
{
    public static string TextOf(Type key) => key.IsGenericType ? $"{key.Name.Split('`')[0]}<{ArgumentsOf(key)}>" : key.Name;

    public static string ArgumentsOf(Type key) => string.Join(", ", key.GenericTypeArguments.Select(TextOf));
}
