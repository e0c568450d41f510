namespace Actors;

/// <summary>Stores a handler and its asks of other entities together or not at all. Such transactions are strictly serializable.</summary>
/// <remarks>
/// The asked classes need no mark. A conflict runs the handler again, so leave outside calls to effects. A transaction may change 100
/// entities, and read 1,000.
/// </remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class TransactionalAttribute : Attribute;
