using Actors.Persistence.Projections;

namespace Actors.Hosting.Projections;

/// <summary>A feature that adds a projection to this node's program.</summary>
internal interface IDeclaresProjection
{
    string ProjectionName { get; }

    /// <summary>True when its class can send messages, emit effects or call services outside its read model.</summary>
    bool CanSend { get; }

    Type Class { get; }

    Source Source { get; }

    ProjectionSettings Settings { get; }

    /// <summary>The class whose events it gets; null for a projection of all events or of a tag.</summary>
    Type? Entity { get; }

    bool ReadsErasures { get; }
}
