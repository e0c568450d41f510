namespace Actors;

/// <summary>Declares that a projection keeps nothing personal of an entity that may be erased, as one that only counts.</summary>
/// <remarks>It then need not handle <see cref="EntityErased"/>, and no purge waits for it.</remarks>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class KeepsNoPersonalDataAttribute : Attribute;
