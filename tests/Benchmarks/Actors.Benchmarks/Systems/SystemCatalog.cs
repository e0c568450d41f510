namespace Actors.Benchmarks.Systems;

/// <summary>The systems that can be measured, by the names used on the command line.</summary>
internal static class SystemCatalog
{
    private static readonly Dictionary<string, Func<Site, ISystemUnderTest>> Factories = new()
    {
        ["actors"] = site => new ActorsCluster(site),
        [EmbeddedSystem.ApplicationName] = site => EmbeddedSystem.Application(site, EmbeddedSystem.ApplicationName),
        [EmbeddedSystem.OtherApplicationName] = site => EmbeddedSystem.Application(site, EmbeddedSystem.OtherApplicationName),
        ["other-build"] = site => new ActorsCluster(site, program: NodeProgram.OtherBuild),
        ["keyspace"] = site => new ActorsCluster(site, shards: 0),
        ["keyspace-24"] = site => new ActorsCluster(site, shards: 24),
        ["majority"] = site => new ActorsCluster(site, isMajority: true),
        ["lease"] = site => new ActorsCluster(site, reads: "lease"),
        ["directed"] = site => new ActorsCluster(site, isDirected: true),
        ["chain"] = site => new ActorsCluster(site, isChain: true),
        ["chain-any"] = site => new ActorsCluster(site, isChain: true, reads: "any"),
        ["chain-lease"] = site => new ActorsCluster(site, isChain: true, reads: "lease"),
        ["etcd"] = site => new EtcdCluster(site),
        ["redis"] = site => new RedisTrio(site, "redis", Tool.Redis),
        ["valkey"] = site => new RedisTrio(site, "valkey", Tool.Valkey),
        ["valkey-all"] = site => new RedisTrio(site, "valkey-all", Tool.Valkey, syncsAll: true),
        ["garnet"] = EmbeddedSystem.Garnet,
        ["dotnext"] = EmbeddedSystem.DotNext,
        ["redis-cluster"] = site => new RedisCluster(site, replicas: 2),
        ["akka"] = site => new BareAkkaCluster(site),
    };

    /// <summary>Checks before the first measurement that each system exists, is installed and can be measured in this way.</summary>
    /// <exception cref="BenchmarkException">One of the systems cannot be measured.</exception>
    public static void Check<T>(IEnumerable<string> names, Site site) where T : ISystemUnderTest
    {
        foreach (var name in names)
            Create<T>(name, site).Dispose();
    }

    /// <summary>Creates the system called <paramref name="name"/>; its servers are not started yet.</summary>
    /// <exception cref="BenchmarkException">There is no system with this name, or it cannot be measured in this way.</exception>
    public static T Create<T>(string name, Site site) where T : ISystemUnderTest
    {
        if (!Factories.TryGetValue(name, out var create))
            throw new BenchmarkException($"unknown system '{name}': choose from {string.Join(", ", Factories.Keys)}");
        var system = create(site);
        if (system is T wanted)
            return wanted;
        system.Dispose();
        throw new BenchmarkException(typeof(T) == typeof(IElectsLeader)
            ? $"'{name}' elects no leader by itself, so there is no failover to measure"
            : typeof(T) == typeof(ActorsCluster) ? $"'{name}' is not a system of this library, which this measurement needs"
            : $"'{name}' takes no writes or reads, so there is nothing to measure");
    }
}
