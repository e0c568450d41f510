namespace Actors.Node.Kubernetes;

/// <summary>The values of the chart that its job needs.</summary>
/// <param name="Name">The release, which is also the name of the StatefulSet.</param>
/// <param name="Job">This job. It acts only while the StatefulSet names it.</param>
/// <param name="Nodes">The wanted number of nodes.</param>
internal sealed record RollOutOptions(string Name, string Job, int Nodes)
{
    /// <summary>A cluster of exactly this size may shrink to <see cref="Nodes"/>.</summary>
    public int? ShrinkFrom { get; init; }

    public bool UsesCertManager { get; init; }

    public bool HasFrontEnd { get; init; }

    public bool HasBackupKey { get; init; }

    public bool Restores { get; init; }
}
