namespace Actors;

/// <summary>Lets an <see cref="Entity{TState}"/> continue the events of an ordinary persistent actor.</summary>
/// <remarks>Without it, the persistence id is the name of <c>AddEntity</c>, a <c>|</c> and the id.</remarks>
/// <param name="format">Such as <c>cart-{id}</c>.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class PersistenceIdAttribute(string format) : Attribute
{
    internal const string Placeholder = "{id}";

    /// <summary>The persistence id, with <c>{id}</c> in place of the entity's id.</summary>
    public string Format => format;
}
