namespace Actors.Typed;

/// <summary>Marks a member that its class computes again, such as a cache. It may differ in a copy, or after a restart.</summary>
/// <remarks>It changes no JSON. To leave a public member out, use <c>[JsonIgnore]</c>.</remarks>
[AttributeUsage(AttributeTargets.Field | AttributeTargets.Property)]
public sealed class DerivedAttribute : Attribute;
