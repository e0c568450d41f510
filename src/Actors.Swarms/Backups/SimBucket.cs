using System.Text;
using Actors.Backups;
using Actors.Replication.KeyValue;

namespace Actors.Swarms;

/// <summary>A target for backups in memory. It answers at once, and may outlive a simulation.</summary>
internal sealed class SimBucket : IBackupTarget
{
    public string Name => "bucket";

    public SortedDictionary<string, byte[]> Files { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths of the files that cannot be read until they are written again.</summary>
    public HashSet<string> Archived { get; } = [];

    public byte[] Key { get; set; } = [];

    public int ChunkBytes { get; init; } = 256;

    /// <summary>Gets "write", "read", "list" or "delete" and a path from a node. Returns the time until the effect, or throws.</summary>
    public Func<string, string, TimeSpan> OnRequest { get; set; } = (_, _) => TimeSpan.Zero;

    /// <summary>For checks. All its tasks have ended when it returns them.</summary>
    public BackupRepository Direct => new(this, Key) { ChunkBytes = ChunkBytes };

    public IReadOnlyList<BackupSummary> Backups => Direct.ListAsync().GetAwaiter().GetResult();

    /// <summary>For the node with this time. A request takes effect even if the node has died or given up by then.</summary>
    /// <param name="sent">Sees the requests of this node.</param>
    public BackupRepository From(Simulation simulation, TimeProvider time, Action<string, string>? sent = null) =>
        new(new Remote(this, simulation, time, sent), [new(Key)], time) { ChunkBytes = ChunkBytes };

    /// <summary>The entries in a backup of key-value groups and keyspaces.</summary>
    public List<(string Part, string Key, long Revision)> EntriesOf(string backup) =>
        RowsOf(backup).FindAll(row => row.Part.Name != Scribbles.Group).ConvertAll(row =>
        {
            KeyValueCodec.ReadRecord(row.Value, out var revision);
            return (row.Part.Name, Encoding.UTF8.GetString(row.Key.AsSpan(row.Part.Order?.LengthIn(row.Key) ?? 0)), revision);
        });

    /// <summary>A backup, or an increment with all that it builds on.</summary>
    public Chain ChainOf(string point) => Direct.ChooseAsync(new RestoreOptions { Backup = point }, default).GetAwaiter().GetResult();

    /// <summary>The rows of the state machines in a backup, or at an increment.</summary>
    public List<(SavedPart Part, byte[] Key, byte[] Value)> RowsOf(string backup) => RowsOf(ChainOf(backup));

    /// <inheritdoc cref="RowsOf(string)"/>
    public List<(SavedPart Part, byte[] Key, byte[] Value)> RowsOf(Chain chain)
    {
        var rows = new List<(SavedPart, byte[], byte[])>();
        var reader = new LayerReader(Direct, StepMeter.Silent, default);
        foreach (var part in chain.Point.Parts)
        {
            reader.ReadAsync(chain.LayersOf(part), null, pairs =>
            {
                foreach (var (key, value) in pairs)
                    rows.Add((part, key[1..], value));
                return Task.CompletedTask;
            }).GetAwaiter().GetResult();
        }

        return rows;
    }

    public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        Archived.Remove(path);
        return Task.FromResult(Files[path] = content.ToArray());
    }

    public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) => Archived.Contains(path)
        ? Task.FromException<byte[]?>(new UnreadableFileException($"{path} is archived"))
        : Task.FromResult(Files.GetValueOrDefault(path)?.ToArray());

    public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation)
    {
        var prefix = folder.Length == 0 ? "" : $"{folder}/";
        var below = Files.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal));
        return Task.FromResult<IReadOnlyList<string>>([.. below.Select(path => path[prefix.Length..].Split('/')[0]).Distinct()]);
    }

    public async Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation) =>
    [
        .. from name in await ListAsync(folder, cancellation).ConfigureAwait(false)
           let path = $"{folder}/{name}"
           select new TargetEntry(name, Files.GetValueOrDefault(path)?.Length, !Archived.Contains(path)),
    ];

    public Task DeleteAsync(string path, CancellationToken cancellation) => Task.FromResult(Files.Remove(path));

    private sealed class Remote(SimBucket bucket, Simulation simulation, TimeProvider time, Action<string, string>? sent) : IBackupTarget
    {
        public string Name => bucket.Name;

        public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            SendAsync("write", path, () => bucket.WriteAsync(path, content, cancellation));

        public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
            SendAsync("read", path, () => bucket.ReadAsync(path, maxBytes, cancellation)).Unwrap();

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            SendAsync("list", folder, () => bucket.ListAsync(folder, cancellation)).Unwrap();

        public Task<IReadOnlyList<TargetEntry>> ListEntriesAsync(string folder, CancellationToken cancellation) =>
            SendAsync("list", folder, () => bucket.ListEntriesAsync(folder, cancellation)).Unwrap();

        public Task DeleteAsync(string path, CancellationToken cancellation) =>
            SendAsync("delete", path, () => bucket.DeleteAsync(path, cancellation));

        private async Task<T> SendAsync<T>(string verb, string path, Func<T> effect)
        {
            sent?.Invoke(verb, path);
            var done = new TaskCompletionSource<T>();
            simulation.After(bucket.OnRequest(verb, path), () => done.SetResult(effect()));
            var result = await done.Task.ConfigureAwait(false);
            await Task.Delay(TimeSpan.FromMilliseconds(1), time).ConfigureAwait(false);     // only a running node gets the answer
            return result;
        }
    }
}
