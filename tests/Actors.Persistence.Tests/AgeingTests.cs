using Actors.Benchmarks.Ageing;
using Actors.Hosting;
using Akka.Actor;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit.Abstractions;

namespace Actors.Persistence.Tests;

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
                skipped.Add(ReplicationExtension.Of(system).SkippedTombstones);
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

    private IHost HostOf(Subject subject)
    {
        var port = Ports.Free();
        var options = new ReplicationOptions { Cluster = "test", Node = "n1", DataDirectory = Path.Combine(_folder.FullName, "n1") };
        options.Nodes["n1"] = $"127.0.0.1:{port}";
        options.Backup = new BackupSettings { To = Path.Combine(_folder.FullName, "backups") };
        subject.AddTo(options);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("test", akka => subject.AddTo(
            akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend).WithRemoting("127.0.0.1", port).WithReplication(options)));
        return builder.Build();
    }
}
