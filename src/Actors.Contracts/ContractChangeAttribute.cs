namespace Actors;

/// <summary>Says that a change of a type is meant, although stored JSON or an older process does not fit it.</summary>
/// <remarks>Keep the attribute as long as the cluster keeps the earlier contract. It converts no data.</remarks>
/// <param name="names">
/// The parts whose change loses no data, such as a wider number, as the refusal names them: members, values of an enum, or subtypes.
/// On a state machine, they are collections, <c>command</c> or <c>effect</c>.
/// </param>
[AttributeUsage(
    AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum | AttributeTargets.Interface, AllowMultiple = true)]
public sealed class ContractChangeAttribute(params string[] names) : Attribute
{
    /// <summary>The changed parts.</summary>
    public IReadOnlyList<string> Names => names;

    /// <summary>A part whose stored values are lost, misread or unreadable after the change. An <c>Upgrade</c> would keep them.</summary>
    public string? GivesUp { get; set; }
}
