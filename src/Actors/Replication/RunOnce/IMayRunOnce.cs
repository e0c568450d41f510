namespace Actors.Replication;

/// <summary>A state machine that can make its calls into the application through <see cref="ApplyContext.Record"/>.</summary>
internal interface IMayRunOnce
{
    bool RunsOnce { get; }

    /// <summary>True for a command that is one call of the application, and nothing else.</summary>
    bool IsSingleCall(ReadOnlySpan<byte> command) => false;
}

/// <summary>Where a replica stands in the switch to running once. The numbers are sent to other nodes, so they stay.</summary>
internal enum Execution
{
    /// <summary>This node's class has not opted in.</summary>
    Everywhere = 0,

    /// <summary>The class has opted in, and the group has not switched.</summary>
    AwaitsSwitch = 1,

    /// <summary>The group has switched, but this log still has earlier entries.</summary>
    Switching = 2,

    Once = 3,
}
