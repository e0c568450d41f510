namespace Actors;

/// <summary>
/// The name under which a message, event or snapshot is sent and stored, as JSON. Keep it, and rename the class as you like.
/// </summary>
/// <param name="name">No other type of the application may have it.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct | AttributeTargets.Enum, Inherited = false)]
public sealed class NameAttribute(string name) : Attribute
{
    /// <summary>The declared name.</summary>
    public string Name => name;
}
