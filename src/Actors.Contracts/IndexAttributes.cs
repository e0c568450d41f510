namespace Actors;

/// <summary>Makes a member of an index's record a part of its key. The parts order the rows, in the order of their declarations.</summary>
/// <remarks>
/// A part is a text, a number, a <c>bool</c>, an enum, a <see cref="Guid"/>, or a date or time, and may be nullable. Null comes first.
/// Texts compare by their code points, so letter case counts.
/// </remarks>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property)]
public sealed class IndexKeyAttribute : Attribute
{
    /// <summary>Puts the highest value first.</summary>
    public bool Descending { get; set; }

    /// <summary>Stores the count and the sum for each value of the key up to this part. One read then answers.</summary>
    public bool Totals { get; set; }
}

/// <summary>No two rows of this index may have the same key, unless it has a null. A request that would repeat one is refused.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class UniqueIndexAttribute : Attribute;

/// <summary>The one whole number in an index's record that <c>SumAsync</c> adds up.</summary>
[AttributeUsage(AttributeTargets.Parameter | AttributeTargets.Property)]
public sealed class SummedAttribute : Attribute;
