namespace Actors.SimulatedBank;

/// <summary>A property of the swarm does not hold.</summary>
public sealed class PropertyException(string property, string detail) : Exception($"[{property}] {detail}")
{
    /// <summary>The property in the text of such an exception, for a report; null for another exception.</summary>
    public static string? PropertyIn(string text) =>
        text.Split($"{nameof(PropertyException)}: [") is [_, var rest] ? rest.Split(']')[0] : null;
}
