using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Systems;

/// <summary>Server processes of one kind on this machine, usually three, with their own data. Disposing kills them and removes the data.</summary>
internal interface ISystemUnderTest : IDisposable
{
    /// <summary>The server program and its version, such as <c>etcd 3.4.23</c>.</summary>
    string Version { get; }

    /// <summary>The processes whose CPU time and memory count, in the order of their numbers.</summary>
    IReadOnlyList<ServerProcess> Servers { get; }

    /// <summary>Starts all servers on empty data and returns when they have formed their group.</summary>
    /// <exception cref="BenchmarkException">They did not form a group. The message has the last output of a server.</exception>
    Task StartAsync(CancellationToken cancellation);
}

/// <summary>A system that answers writes and reads.</summary>
internal interface ILoadable : ISystemUnderTest
{
    /// <summary>The ways in which the system is measured under <paramref name="operation"/>: one row of the report each.</summary>
    Task<IReadOnlyList<LoadTarget>> TargetsAsync(Operation operation, CancellationToken cancellation);
}

/// <summary>A system that elects a new leader by itself when the old one fails.</summary>
internal interface IElectsLeader : ILoadable
{
    /// <summary>Waits until every server is up, follows the same leader and has its whole log.</summary>
    /// <exception cref="BenchmarkException">The servers did not reach this state within 60 s.</exception>
    Task<Leadership> WholeAsync(CancellationToken cancellation);

    /// <summary>A client that knows only these servers, given by their numbers.</summary>
    LoadTarget TargetAt(IEnumerable<int> servers, Operation operation);

    /// <summary>The servers whose failures are measured separately.</summary>
    IReadOnlyList<Victim> Victims => [Victim.Leader];
}

/// <summary>The leader and its epoch.</summary>
/// <param name="Order">The numbers of the servers, from 0. The leader comes first. In a chain, the other members follow in their order.</param>
/// <param name="Epoch">Every election increases it. Raft calls it term.</param>
/// <param name="Directory">The server with the directory's primary, if the views come from a directory. Otherwise -1.</param>
internal sealed record Leadership(IReadOnlyList<int> Order, long Epoch, int Directory = -1)
{
    public int Leader => Order[0];
}

/// <summary>A server whose failure is measured.</summary>
/// <param name="Name">The name in the report.</param>
/// <param name="In">Returns the number of the server.</param>
internal sealed record Victim(string Name, Func<Leadership, int> In)
{
    public static readonly Victim Leader = new("leader", whole => whole.Leader);
}
