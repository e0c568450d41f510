namespace Actors.Typed;

/// <summary>Vouches for a method and all that it calls, so that the checks at the start pass over it.</summary>
/// <remarks>Use it where a clock, a write or a task cannot change the state. The fingerprint in snapshots still covers the code.</remarks>
[AttributeUsage(AttributeTargets.Method | AttributeTargets.Property | AttributeTargets.Constructor, Inherited = false)]
public sealed class TrustedCodeAttribute : Attribute;
