using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Sharding;
using Actors.Wire;

namespace Actors.Backups;

/// <summary>Turns the <see cref="BackupFile"/>s of all shards of a keyspace into one backup in a repository.</summary>
/// <param name="open">Opens a file. Each one is read twice.</param>
internal sealed class ShardFiles(Func<string, Stream> open, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    /// <summary>The backups of a cluster begin with generation 1.</summary>
    public const long Generation = 0;

    /// <summary>The form of a <see cref="StateName"/> with <see cref="ShardMachine.RangeIn"/>.</summary>
    private static readonly Regex Header = new(
        "^shard of (?<machine>.+): (no places|places (0|(?<from>([0-9A-F]{2})+)) to (end|(?<to>([0-9A-F]{2})+))), "
        + "shard key of (?<parts>[0-9]{1,9}) parts(?<sorted>, sorted)?(?<homes>, with homes)?$");

    /// <summary>The same files give the same id and chunks in any order, so an interrupted restore continues.</summary>
    /// <exception cref="InvalidDataException">A file is damaged, or the files do not have each place exactly once.</exception>
    public async Task<Manifest> ImportAsync(IReadOnlyList<string> files, BackupRepository repository)
    {
        var all = new List<Shard>();
        foreach (var file in files)
            all.Add(await ReadAsync(file, null).ConfigureAwait(false));
        var shards = InOrder(all);
        var keyspace = shards[0].Keyspace.Name;
        var (time, hash) = (shards.Max(shard => shard.Info.Time), shards.Aggregate(UInt128.Zero, (sum, shard) => sum ^ shard.Id));
        var begun = new Manifest($"{Manifest.IdOf(time, 0)}-{(ulong)hash:x16}", $"{hash:x32}", time, Generation, repository.Cipher.KeyId)
        {
            ClusterName = string.Join(", ", shards.Select(shard => shard.Info.Cluster).Distinct()),
        };
        var writer = new ChunkWriter(repository, begun with { Selection = new(BackupScope.Keyspace, keyspace) }, cancellation);
        var meter = new StepMeter("reading", shards.Sum(shard => shard.Info.Bytes), progress, repository.Time);
        var homes = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var shard in shards)
        {
            if ((await ReadAsync(shard.File, (_, chunk) => AddAsync(shard, chunk)).ConfigureAwait(false)).Id != shard.Id)
                throw new InvalidDataException($"{shard.File} has changed while it was read");
        }

        // The files do not record the level of their state machine.
        var part = new SavedPart(keyspace, shards[0].Machine, MachineLevel: 0, shards.Max(shard => shard.Info.Index));
        await writer.EndPartAsync(part with { Order = shards[0].Order, Homes = [.. homes.Except([""])] }).ConfigureAwait(false);
        var manifest = await writer.EndAsync().ConfigureAwait(false);
        await repository.Target.WriteAsync(manifest.Path, manifest.Encode(repository.Cipher), cancellation).ConfigureAwait(false);
        return manifest;

        async Task AddAsync(Shard shard, ReadOnlyMemory<byte> chunk)
        {
            var pieces = OwnPieces(chunk, shard.Range!);
            homes.UnionWith(pieces.Select(piece => shard.Order.RegionOf(piece.Key.Span[1..])));
            meter.Add(await writer.AddAsync(pieces).ConfigureAwait(false));
        }
    }

    // During and after a hand-over, a shard has keys that another one owns.
    private static StatePiece[] OwnPieces(ReadOnlyMemory<byte> chunk, PlaceRange range)
    {
        var r = new ByteReader(chunk);
        return Array.FindAll(StateRange.Read(ref r), each => each.Key.Span is [StateSpace.MachineSpace, .. var key] && range.Contains(key));
    }

    private static List<Shard> InOrder(List<Shard> all)
    {
        if (all.Find(shard => shard.Keyspace != all[0].Keyspace) is { } foreign)
            throw new InvalidDataException($"{all[0].File} and {foreign.File} are of different keyspaces: name the files of one");
        var shards = all.FindAll(shard => shard.Range is not null);
        shards.Sort((a, b) => a.Range!.From.AsSpan().SequenceCompareTo(b.Range!.From));
        byte[]? next = [];
        foreach (var (number, shard) in shards.Index())
        {
            if (number > 0 && shards[number - 1] is var before && before.Range!.Overlaps(shard.Range!))
                throw new InvalidDataException($"{before.File} and {shard.File} overlap: name one file for each shard, all of one time");
            next = shard.Range!.From.AsSpan().SequenceEqual(next) ? shard.Range.To : throw Gap(new PlaceRange(next!, shard.Range.From));
        }

        return next is null ? shards : throw Gap(new PlaceRange(next, null));

        static InvalidDataException Gap(PlaceRange gap) => new($"no file has the {gap}: name the files of all shards");
    }

    private static Shard ShardOf(string file, BackupInfo info, UInt128 id)
    {
        if (Header.Match(info.StateMachine) is not { Success: true, Groups: var words })
            throw new InvalidDataException($"group '{info.Group}' is no shard: restore it with --group");
        var parts = int.Parse(words["parts"].Value, CultureInfo.InvariantCulture);
        var range = info.StateMachine.Contains(": no places", StringComparison.Ordinal) ? null
            : new PlaceRange(Place("from"), words["to"].Success ? Place("to") : null);
        return new Shard(file, info, id, words["machine"].Value, new(parts, words["sorted"].Success, words["homes"].Success), range);

        byte[] Place(string name) => Convert.FromHexString(words[name].Value);
    }

    private async Task<Shard> ReadAsync(string file, Func<long, ReadOnlyMemory<byte>, Task>? chunk)
    {
        using var stream = open(file);
        try
        {
            var (info, id) = await BackupFile.ReadAsync(stream, chunk, cancellation).ConfigureAwait(false);
            return ShardOf(file, info, id);
        }
        catch (Exception e) when (e is InvalidDataException or MalformedException)
        {
            throw new InvalidDataException($"{file}: {e.Message}", e);
        }
    }

    /// <param name="Range">Null for a spare group.</param>
    private sealed record Shard(string File, BackupInfo Info, UInt128 Id, string Machine, PlaceOrder Order, PlaceRange? Range)
    {
        public (string Cluster, string Name, string Machine, PlaceOrder Order) Keyspace =>
            (Info.Cluster, ShardNames.OwnerOf(Info.Group).Keyspace, MachineNames.WithoutVersions(Machine), Order);
    }
}
