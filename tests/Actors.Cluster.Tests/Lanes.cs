// A test runs three or more processes, and many tests at the same time would cause time-outs. So all classes without a collection run one after the other.
[assembly: CollectionBehavior(CollectionBehavior.CollectionPerAssembly, MaxParallelThreads = 2)]

namespace Actors.Cluster.Tests;

/// <summary>Tests that put no load on their nodes and make no <see cref="Network"/>. They run one after the other, beside the classes without a collection.</summary>
[CollectionDefinition(nameof(MostlyWaiting))]
public sealed class MostlyWaiting;

/// <summary>Tests that check a promised time, such as the longest pause of writes, or that need roles to stay as they are. They run last, and no other test of this project runs beside them.</summary>
[CollectionDefinition(nameof(Undisturbed), DisableParallelization = true)]
public sealed class Undisturbed;
