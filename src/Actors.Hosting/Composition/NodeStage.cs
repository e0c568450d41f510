namespace Actors.Hosting;

/// <summary>The stages in which a node starts. It stops in the reverse order.</summary>
internal enum NodeStage
{
    /// <summary>The actor system is checked, and takes the port and the store.</summary>
    Store,

    /// <summary>For what must see the first metrics of the replicas. The node does not exist yet.</summary>
    Monitoring,

    /// <summary>The node, with the groups of its settings. Its first use starts the stages up to here.</summary>
    Replication,

    /// <summary>Before each callback of the application, because that may start a persistent actor.</summary>
    Import,

    /// <summary>The process begins to join its Akka cluster.</summary>
    Membership,

    /// <summary>The journal, and all else that must precede the first entity.</summary>
    Persistence,

    /// <summary>Entities, projections and further groups, in the order of their declarations.</summary>
    Application,

    /// <summary>After each <c>WithActors</c> of the application. All groups exist.</summary>
    Serving,

    /// <summary>The start is complete. At a stop, work is handed over here, while the node still serves.</summary>
    Active,
}
