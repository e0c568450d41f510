using Actors.Benchmarks.Ageing;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit.Abstractions;

namespace Actors.Application.Tests;

/// <summary>The short form of the benchmark <c>ageing</c>: one node on RocksDB, and counted work in place of time.</summary>
[Gate]
public sealed class AgeingTests(ITestOutputHelper output) : IDisposable
{
    private const int Live = 100;
    private const int Turnovers = 16;

    /// <summary>A listing of shard keys may pass all deleted ones, which makes up to 40 for an operation.</summary>
    private const int MostTombstones = 50;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actors-ageing-");

    public static TheoryData<string> Subjects => [.. Subject.Names];

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [MemberData(nameof(Subjects))]
    public async Task An_operation_walks_over_few_tombstones_after_many_turnovers(string name)
    {
        var retention = TimeSpan.FromMilliseconds(name is "channels" or "entity-channels" ? 150 : 20);      // they close after a second
        var subject = Subject.Create(name, Live, retention);
        using var host = HostOf(subject);
        await host.StartAsync();
        try
        {
            var system = host.Services.GetRequiredService<ActorSystem>();
            await subject.StartAsync(system);
            var skipped = new List<long>();
            for (var turnover = 0; turnover < Turnovers; turnover++)
            {
                await subject.TurnOverAsync();
                skipped.Add(HostParts.Of(system).Disk.SkippedTombstones);
            }

            await subject.FinishAsync();

            output.WriteLine($"tombstones so far, after each turnover of {subject.Live} items: {string.Join(", ", skipped)}");
            var lateOperations = Turnovers / 2 * subject.Live;
            Assert.InRange((skipped[^1] - skipped[(Turnovers / 2) - 1]) / lateOperations, 0, MostTombstones);
        }
        finally
        {
            await host.StopAsync();
        }
    }

    [Fact]
    public Task An_erased_entity_leaves_a_few_small_rows() => EraseEntitiesAsync(perTurnover: 100, turnovers: 30);

    [LongFact]
    public Task A_million_erased_entities_leave_a_few_small_rows_each() => EraseEntitiesAsync(perTurnover: 5_000, turnovers: 200);

    private async Task EraseEntitiesAsync(int perTurnover, int turnovers)
    {
        const int RowsLeft = 6;
        const int MostBytesLeft = 400;
        var subject = (EntityErasureSubject)Subject.Create("entity-erasures", 4 * perTurnover, TimeSpan.FromMilliseconds(20));
        subject.HasNewIds = true;
        using var host = HostOf(subject);
        await host.StartAsync();
        try
        {
            var system = host.Services.GetRequiredService<ActorSystem>();
            await subject.StartAsync(system);
            for (var turnover = 0; turnover < turnovers; turnover++)
                await subject.TurnOverAsync();
            var tombstones = HostParts.Of(system).Disk.SkippedTombstones;
            var admin = system.GetClusterAdmin();
            await CompleteErasuresAsync(system);
            await admin.PurgeAsync();

            var left = (await admin.VerifyAsync(HostParts.Of(system).Journals.DefaultJournal)).Replicas.Single().Check!;
            var tables = _folder.EnumerateFiles("*.sst", SearchOption.AllDirectories).Sum(file => file.Length);
            var entities = turnovers * subject.Live;
            output.WriteLine($"{entities} entities leave {left.Keys} rows of {left.Bytes} bytes, in files of {tables} bytes");
            output.WriteLine($"their operations have passed {tombstones} tombstones");
            Assert.Equal(RowsLeft, left.Keys / entities);
            Assert.InRange(left.Bytes / entities, 0, MostBytesLeft);
            Assert.InRange(tombstones / entities, 0, MostTombstones);
        }
        finally
        {
            await host.StopAsync();
        }
    }

    // This host has only the journal. In an application, the listing and the purge take these steps.
    private static async Task CompleteErasuresAsync(ActorSystem system)
    {
        var groups = HostParts.Of(system).Journals.DataOf(JournalPlugins.Replicated.Journal).Known!;
        foreach (var ledger in groups.Unchecked.Select(group => new ErasureJournal(group)))
        {
            await ledger.CompleteAsync(await ledger.ReadOpenAsync());
            var before = HostParts.Of(system).Disk.SkippedTombstones;
            var listed = 0;
            for (var after = ""; await ledger.ReadUnlistedAsync(after) is [.., var last] unlisted; after = last.Id)
            {
                await ledger.NoteListedAsync(unlisted);
                listed += unlisted.Length;
            }

            Assert.InRange(HostParts.Of(system).Disk.SkippedTombstones - before, 0, 5 * listed);
        }
    }

    private IHost HostOf(Subject subject)
    {
        var port = Ports.Free();
        var options = new ReplicationOptions { Cluster = "test", Node = "n1", DataDirectory = Path.Combine(_folder.FullName, "n1") };
        options.Nodes["n1"] = $"127.0.0.1:{port}";
        options.Backup = new BackupSettings { To = Path.Combine(_folder.FullName, "backups") };
        subject.AddTo(options);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("test", akka => subject.AddTo(
            akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend).WithRemoting("127.0.0.1", port).WithNodePart(options)));
        return builder.Build();
    }
}
