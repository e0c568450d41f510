using Actors.Replication;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;
using Actors.Typed;
using Akka.Event;

namespace Actors.Tests.TypedTests;

/// <summary>A simulated cluster with the keyspace 'customers', which has all its shard keys in one shard.</summary>
internal sealed class Customers : IDisposable
{
    public Customers(Func<IStateMachine> machine, int nodes = 1, int level = GroupLevel.Newest)
    {
        var settings = SimSettings.Of(nodes).WithKeyspace("customers", 1);
        var keyspace = settings.Keyspaces[0] with { StateMachine = machine };
        settings = settings with
        {
            Keyspaces = [keyspace],
            Parts = parts => parts with { Environment = shipped => shipped with { LevelKnown = level } },
        };
        Cluster = new SimCluster(1, settings).Begin();
        Cluster.Wait(5);
        Errors = new LogListener<Error>(Cluster).Events;
        Warnings = new LogListener<Warning>(Cluster).Events;
    }

    public SimCluster Cluster { get; }

    public List<Error> Errors { get; }

    public List<Warning> Warnings { get; }

    public TypedKeyspace<string, string> Keyspace => new(Cluster["n1"].Node.Replication.Keyspace("customers"));

    public string Submit(string key, string command) => Cluster.Await(Keyspace.Of(key).SubmitAsync(command));

    public string Query(string key, string command) => Cluster.Await(Keyspace.Of(key).QueryAsync(command));

    public void Dispose() => Cluster.Dispose();
}
