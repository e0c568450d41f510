namespace Actors.Hosting.Projections;

/// <summary>A feature that adds a projection to this node's program.</summary>
internal interface IDeclaresProjection
{
    string ProjectionName { get; }

    /// <summary>True when its class can send messages, emit effects or call services outside its read model.</summary>
    bool CanSend { get; }
}
