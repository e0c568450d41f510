namespace Actors;

/// <summary>Says that a <c>Handle</c> method changes nothing. Each node of the journal may then run it on a copy of the entity.</summary>
/// <remarks>Such a read still sees each acknowledged write. It may pass a <c>Tell</c>, or an ask that has no reply yet.</remarks>
[AttributeUsage(AttributeTargets.Method)]
public sealed class ReadsOnlyAttribute : Attribute;
