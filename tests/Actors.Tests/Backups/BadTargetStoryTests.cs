using Actors.Backups;
using Actors.Swarms;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>Targets that damage or archive their files, or fail for a while.</summary>
public sealed class BadTargetStoryTests : BackupStory
{
    private static readonly BackupOptions OnlyLast = new() { Keep = TimeSpan.FromTicks(1) };

    private readonly BackupSummary _first;

    public BadTargetStoryTests() => _first = BeginAndBackUp();

    [Fact, Gate]
    public void A_new_backup_uploads_only_the_chunks_that_are_cut_short_or_archived()
    {
        var sizes = Chunks.Take(2).Sum(path => Bucket.Files[path].Length);
        Bucket.Files[Chunks[0]] = Bucket.Files[Chunks[0]][..^1];
        Bucket.Archived.Add(Chunks[1]);

        Assert.Equal(sizes, Cluster.Await(BackUp(OnlyLast)).UploadedBytes);

        ShouldHaveWholeBackups(1);
    }

    [Fact, Gate]
    public void A_check_marks_every_altered_chunk_and_the_next_backup_replaces_them()
    {
        var chunks = Chunks;
        chunks.ForEach(path => Bucket.Files[path][0] ^= 1);
        Assert.Contains("has the altered chunk", Assert.Single(Cluster.Await(Bucket.Direct.CheckAsync())).Damage);

        Cluster.Await(BackUp());

        ShouldHaveWholeBackups(2);
        Assert.Equal(chunks, Chunks);
    }

    [Fact]
    public void The_mark_of_an_archived_chunk_goes_with_the_chunk()
    {
        var chunks = Chunks;
        Bucket.Archived.UnionWith(chunks);
        Assert.Contains("is archived", Assert.Single(Cluster.Await(Bucket.Direct.CheckAsync())).Damage);
        Assert.Equal(2 * chunks.Count, Chunks.Count);
        Cluster.Write("later");

        Cluster.Await(BackUp(OnlyLast));

        Assert.DoesNotContain(Chunks, Path.HasExtension);
    }

    [Fact, Gate]
    public void A_check_that_may_not_write_says_how_to_mark_a_bad_chunk()
    {
        Bucket.Files[Chunks[0]][0] ^= 1;
        Bucket.OnRequest = (verb, _) => verb == "write" ? throw new IOException("access is denied") : TimeSpan.Zero;

        var backups = Cluster.Await(Bucket.From(Cluster.Simulation, Cluster["n1"].Node.Time).CheckAsync());

        Assert.Contains("with the right to write", Assert.Single(backups).Damage);
    }

    [Fact, Gate]
    public void A_backup_fails_and_removes_nothing_when_the_target_cuts_its_new_chunks_short()
    {
        var earlier = Chunks;
        Cluster.Write("later");
        Bucket.OnRequest = (_, _) =>
        {
            Chunks.Except(earlier).ToList().ForEach(path => Bucket.Files[path] = [1]);
            return TimeSpan.Zero;
        };

        ShouldFail(BackUp(OnlyLast), "bucket has lost chunks during the backup.*");

        ShouldHaveWholeBackups(1);
    }

    [Fact, Gate]
    public void A_target_that_lists_no_sizes_gets_all_chunks_again()
    {
        var repository = new BackupRepository(new NamesOnly(Bucket)) { ChunkBytes = Bucket.ChunkBytes };

        Assert.Equal(_first.UploadedBytes, Cluster.Await(Cluster["n1"].Admin.BackupAsync(repository, new())).UploadedBytes);
    }

    [Fact, Gate]
    public void A_backup_and_a_restore_succeed_although_each_request_first_fails_twice()
    {
        var tries = new Dictionary<(string, string), int>();
        Bucket.OnRequest = (verb, path) =>
        {
            tries[(verb, path)] = tries.GetValueOrDefault((verb, path)) + 1;
            return tries[(verb, path)] % 3 == 0 ? TimeSpan.Zero : throw new TransientTargetException("slow down");
        };
        Cluster.Write("later");

        Cluster.Await(BackUp());
        Begin();
        Cluster.Await(Restore());

        Cluster.ShouldRead("later");
    }

    [Fact, Gate]
    public void A_failure_that_lasts_ends_the_backup_with_the_text_of_the_server()
    {
        Bucket.OnRequest = (verb, _) => verb == "write" ? throw new TransientTargetException("slow down") : TimeSpan.Zero;

        ShouldFail(BackUp(), @"bucket: slow down \(tried for 120 s\)");
    }

    private sealed class NamesOnly(SimBucket bucket) : IBackupTarget
    {
        public string Name => bucket.Name;

        public Task WriteAsync(string path, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
            bucket.WriteAsync(path, content, cancellation);

        public Task<byte[]?> ReadAsync(string path, int maxBytes, CancellationToken cancellation) =>
            bucket.ReadAsync(path, maxBytes, cancellation);

        public Task<IReadOnlyList<string>> ListAsync(string folder, CancellationToken cancellation) =>
            bucket.ListAsync(folder, cancellation);

        public Task DeleteAsync(string path, CancellationToken cancellation) => bucket.DeleteAsync(path, cancellation);
    }
}
