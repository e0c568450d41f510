namespace Actors.HttpCache;

/// <summary>Lets <c>UseHttpCache</c> store what this endpoint answers to a signed-in user, or behind an authorization.</summary>
/// <remarks>The response also needs <c>public</c> and a lifetime. Each client that reaches <c>UseHttpCache</c> then gets it.</remarks>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class AllowSharedCacheAttribute : Attribute;
