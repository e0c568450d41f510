using Actors.Typed;

namespace Actors.Hosting;

/// <summary>The options of one call of <see cref="NamedTypesHosting.WithNamedTypes"/>.</summary>
public sealed class NamedTypeOptions
{
    /// <summary>True when this node reads the declared names, and still writes as it would without the call.</summary>
    /// <remarks>It is for the first of two roll-outs, and for the way back from the second.</remarks>
    public bool ReadOnly { get; set; }

    /// <summary>The settings of JSON. They must read all that earlier settings have stored.</summary>
    public JsonCodec Codec { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); } = JsonCodec.Default;

    internal List<(string Name, Type Type)> FormerNames { get; } = [];

    /// <summary>Keeps readable what Akka's JSON serializer has stored while <typeparamref name="T"/> had another name.</summary>
    /// <typeparam name="T">An event or snapshot, or a type inside one.</typeparam>
    /// <param name="fullName">The former full name of the class without its assembly, such as <c>Shop.Cart+Added</c>.</param>
    public NamedTypeOptions AddFormerName<T>(string fullName)
    {
        ArgumentNullException.ThrowIfNull(fullName);
        FormerNames.Add((fullName, typeof(T)));
        return this;
    }
}
