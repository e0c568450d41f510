namespace Actors.Simulator;

/// <summary>The time in which an application's test runs.</summary>
public enum SimulatedTime
{
    /// <summary>Virtual time. Where it does not work, the test fails.</summary>
    Virtual,

    /// <summary>Real time, with all hosts in the test's process. A pause is a cut, and nothing guards against sockets or files.</summary>
    Real,
}

/// <summary>How <see cref="Simulate"/> runs a test.</summary>
public sealed record SimulateOptions
{
    /// <summary>How many seeds run; default 20. The variable <c>ACTORS_SEED</c> overrides it, as <c>17</c> or <c>1-500</c>.</summary>
    public int Seeds { get; init; } = 20;

    /// <summary>Default 1.</summary>
    public int FirstSeed { get; init; } = 1;

    /// <summary>Null for virtual time, unless the variable <c>ACTORS_TIME</c> is <c>real</c>.</summary>
    public SimulatedTime? Time { get; init; }

    /// <summary>Further arguments for the application's <c>Main</c>, such as <c>--Shop:Limit=5</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>The real time after which a seed fails; default 5 min.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);
}
