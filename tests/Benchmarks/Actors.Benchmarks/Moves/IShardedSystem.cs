namespace Actors.Benchmarks.Moves;

/// <summary>A store whose keys are spread over three shards, and can move between them.</summary>
internal interface IShardedSystem : IAsyncDisposable
{
    string Name { get; }

    string Version { get; }

    Task StartAsync(CancellationToken cancellation);

    /// <summary>Writes a value that only takes room.</summary>
    Task FillAsync(string key, byte[] value);

    /// <summary>Adds 1 to a counter.</summary>
    Task IncrementAsync(string key);

    Task<long> ReadAsync(string key);

    /// <summary>Moves a third of all keys from one shard to another. The next call moves them back.</summary>
    Task MoveAsync(CancellationToken cancellation);
}
