namespace Actors.Cluster.Tests.Soak;

/// <summary>The faults of a round begin in this order.</summary>
internal enum FaultKind
{
    WrongClock,
    FullDisk,
    Cut,
    Pause,
    Kill,

    /// <summary>The first start, or an upgrade.</summary>
    Start,
}

/// <summary>A disturbance of some machines.</summary>
internal sealed record Fault(FaultKind Kind, Machine[] Machines)
{
    public DateTime Began { get; } = DateTime.UtcNow;

    /// <summary>When all features worked again.</summary>
    public DateTime? Recovered { get; set; }

    public override string ToString() => $"{Kind} of {string.Join<Machine>(' ', Machines)}";
}
