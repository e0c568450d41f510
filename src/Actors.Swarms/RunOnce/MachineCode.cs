namespace Actors.Swarms;

/// <summary>The releases of an application, in the order in which a running group may get them.</summary>
internal enum AppRelease
{
    /// <summary>Every replica runs the class.</summary>
    Everywhere,

    /// <summary>The class runs once, and is still deterministic.</summary>
    OptedIn,

    /// <summary>The class runs once, and no two instances give the same results.</summary>
    Random,
}

/// <summary>Says how one instance of a state machine behaves.</summary>
/// <param name="variant">Another number on each node.</param>
/// <param name="random">A stream of this instance alone.</param>
internal sealed class MachineCode(AppRelease release, int variant, SeededRandom random)
{
    public bool RunsOnce => release is not AppRelease.Everywhere;

    /// <summary>Chooses the node's logic; 0 in a deterministic release.</summary>
    public int Variant => release is AppRelease.Random ? variant : 0;

    /// <summary>A random number above 0; 0 in a deterministic release.</summary>
    public int Draw() => release is AppRelease.Random ? random.Next(1, 1_000_000) : 0;

    /// <summary>A bug that strikes at random. A deterministic release does not have it.</summary>
    public void ThrowSometimes()
    {
        if (release is AppRelease.Random && random.Chance(0.05))
            throw new InvalidOperationException($"bug {Draw()}");
    }
}
