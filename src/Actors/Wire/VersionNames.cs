using Akka.Actor;

namespace Actors.Wire;

/// <summary>For messages that a person reads. A reply of <c>Apply</c> must be equal on all replicas, so it may not have them.</summary>
internal static class VersionNames
{
    /// <summary>Such as <c>Actors 0.3.0</c>.</summary>
    public static string Own { get; } = $"Actors {Of(typeof(VersionNames))}";

    /// <summary>Such as <c>Akka 1.5.77</c>.</summary>
    public static string OfAkka { get; } = $"Akka {Of(typeof(ActorSystem))}";

    private static string? Of(Type type) => type.Assembly.GetName().Version?.ToString(3);
}
