// These tests mostly wait for their nodes, so more of them run at a time than there are cores.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]

namespace Actors.Application.Tests;

/// <summary>Tests whose nodes are processes. One such cluster fills two cores, so no other test of this project runs beside it.</summary>
[CollectionDefinition(nameof(RealProcesses), DisableParallelization = true)]
public sealed class RealProcesses;
