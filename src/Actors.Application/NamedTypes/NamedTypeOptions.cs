using Actors.Typed;
using Actors.Typed.RoundTrips;
using Akka.Configuration;

namespace Actors.Hosting;

/// <summary>How the types with a <c>[Name]</c> are written. <c>ConfigureNamedTypes</c> changes it.</summary>
public sealed class NamedTypeOptions
{
    /// <summary>True when this node reads the declared names, and still writes as it would without them.</summary>
    /// <remarks>
    /// It is for the first of two roll-outs, and for the way back from the second. The node tries the new form on the values that it
    /// writes, and logs each difference.
    /// </remarks>
    public bool ReadOnly { get; set; }

    /// <summary>True when a possible loss is refused like a certain one, and at the start if the types show it.</summary>
    /// <remarks>
    /// Examples are a private field or a comparer that is not read back, a set that returns as a list, and an attribute of
    /// Newtonsoft.Json. Without this option, they warn. <c>AddActors</c> and <c>AddReplication</c> turn it on.
    /// </remarks>
    public bool Strict { get; set; }

    /// <summary>The settings of JSON. They must read all that earlier settings have stored.</summary>
    public JsonCodec Codec { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); } = JsonCodec.Default;

    internal List<(string Name, Type Type)> FormerNames { get; } = [];

    internal List<Place> Derived { get; } = [];

    /// <summary>Does the same as <see cref="DerivedAttribute"/>, for a type of another library.</summary>
    /// <typeparam name="T">The type that declares the member.</typeparam>
    /// <param name="member">The name of the field or property, as in the warning.</param>
    public NamedTypeOptions AddDerived<T>(string member)
    {
        ArgumentNullException.ThrowIfNull(member);
        if (!typeof(T).GetMembers(StateFields.Own).Any(each => StateFields.NameOf(each) == member))
            throw new ConfigurationException($"{typeof(T)} declares no member '{member}': give AddDerived the names from the warning");
        Derived.Add(new Place(typeof(T), member));
        return this;
    }

    /// <summary>Keeps readable what Akka's JSON serializer has stored while <typeparamref name="T"/> had another name.</summary>
    /// <remarks>
    /// It also covers the arrays, lists and dictionaries of the type. A class that has only moved to another assembly needs its unchanged
    /// name.
    /// </remarks>
    /// <typeparam name="T">An event or snapshot, or a type inside one.</typeparam>
    /// <param name="fullName">The former full name of the class without its assembly, such as <c>Shop.Cart+Added</c>.</param>
    public NamedTypeOptions AddFormerName<T>(string fullName)
    {
        ArgumentNullException.ThrowIfNull(fullName);
        FormerNames.Add((fullName, typeof(T)));
        return this;
    }

    internal bool Refuses(Finding finding) => finding.IsCertain || (Strict && finding.Severity is Severity.Doubt);
}
