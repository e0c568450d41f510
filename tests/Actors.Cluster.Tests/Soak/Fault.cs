namespace Actors.Cluster.Tests.Soak;

/// <summary>The faults of a round begin in this order.</summary>
internal enum FaultKind
{
    WrongClock,
    FullDisk,
    Cut,
    Pause,
    Kill,

    /// <summary>The first start, an upgrade, or a planned replacement. From here on, the kinds are in no round.</summary>
    Start,

    /// <summary>A machine is gone with its disk.</summary>
    Loss,
}

/// <summary>A disturbance of some machines.</summary>
internal sealed record Fault(FaultKind Kind, Machine[] Machines)
{
    public DateTime Began { get; } = DateTime.UtcNow;

    /// <summary>When all features worked again.</summary>
    public DateTime? Recovered { get; set; }

    public override string ToString() => $"{Kind} of {string.Join<Machine>(' ', Machines)}";
}
