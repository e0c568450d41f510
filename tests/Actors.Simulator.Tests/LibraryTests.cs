using AppNamespace;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;

namespace Actors.Simulator.Tests;

/// <summary>A correct application passes with the libraries that many use.</summary>
[Gate]
public sealed class LibraryTests
{
    private static readonly SimulateOptions Once = new() { Seeds = 1, Time = SimulatedTime.Virtual };

    [Fact]
    public Task A_seed_with_EF_Core_repeats_and_finds_no_SQLite_file_of_an_earlier_run() =>
        Simulate.ApplicationAsync<Cart>(AddFirstRowAsync, Once with { Arguments = ["rows.db"] });

    [LongFact]
    public async Task Each_run_gets_a_copy_of_a_database_in_the_folder_of_the_program()
    {
        var folder = Directory.CreateDirectory(Path.Combine(AppContext.BaseDirectory, $"data-{Guid.NewGuid():N}"));
        try
        {
            await using var shipped = new Rows($"Data Source={folder.FullName}/rows.db;Pooling=false");
            await shipped.Database.EnsureCreatedAsync();
            var job = SeedJob.Of(typeof(Cart).Assembly, AddRowToTableAsync, Once with { Arguments = [$"{folder.Name}/rows.db"] });

            var result = await ChildProcess.RunAsync(job with { Seed = 1 }, needsNewProcess: true);

            Assert.Null(result.Failure);
            Assert.Empty(result.NativeFiles);
            Assert.Equal(0, await shipped.All.CountAsync());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_failure_names_an_SQLite_file_that_outlives_a_run()
    {
        var folder = Directory.CreateTempSubdirectory("actors-rows-");
        try
        {
            var file = Path.Combine(folder.FullName, "rows.db");
            var job = SeedJob.Of(typeof(Cart).Assembly, AddFirstRowAsync, Once with { Arguments = [file] }) with { Seed = 1 };

            var result = await ChildProcess.RunAsync(job);

            Assert.Contains("Assert.Equal", result.Failure);
            Assert.Contains($"Native code can write {file}", FailureReport.Of(job, result with { Log = [] }, "fails").Message);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_logger_that_ignores_filters_gets_no_lines_from_the_polls_of_health()
    {
        var job = SeedJob.Of(typeof(Cart).Assembly, StartWithoutFiltersAsync, Once) with { Seed = 1, IsInspected = true };

        var result = await ChildProcess.RunAsync(job);

        Assert.Null(result.Failure);
        Assert.Contains(result.Log, line => line.Contains("Debug: Hosting starting"));
        Assert.DoesNotContain(result.Log, line => line.Contains("health check", StringComparison.OrdinalIgnoreCase));
    }

    // Serilog replaces the factory in this way.
    private static Task StartWithoutFiltersAsync(SimulatedCluster cluster)
    {
        cluster.ConfigureServices = services =>
            services.AddSingleton<ILoggerFactory>(all => new LoggerFactory(all.GetServices<ILoggerProvider>()));
        return cluster.StartAsync(faults: 0, nodes: 1);
    }

    private static Task AddFirstRowAsync(SimulatedCluster cluster) => AddRowAsync(cluster, createsTable: true);

    private static Task AddRowToTableAsync(SimulatedCluster cluster) => AddRowAsync(cluster, createsTable: false);

    /// <summary>The last argument is the path of the database.</summary>
    private static async Task AddRowAsync(SimulatedCluster cluster, bool createsTable)
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        var count = await cluster.Nodes[0].CallAsync(async _ =>
        {
            await using var rows = new Rows(new SqliteConnectionStringBuilder { DataSource = cluster.Arguments[^1] }.ConnectionString);
            if (createsTable)
                await rows.Database.EnsureCreatedAsync();
            rows.All.Add(new Row());
            await rows.SaveChangesAsync();
            return await rows.All.CountAsync();
        });
        Assert.Equal(1, count);
    }

    private sealed class Row
    {
        public int Id { get; set; }
    }

    private sealed class Rows(string connection) : DbContext(new DbContextOptionsBuilder<Rows>().UseSqlite(connection).Options)
    {
        public DbSet<Row> All => Set<Row>();
    }
}
