using System.Globalization;
using System.Text.Json;
using Actors.Hosting.Projections;
using static Actors.Cluster.Tests.OdometerProgram;

namespace Actors.Cluster.Tests;

/// <summary>Three processes rebuild projections with the order per id, while a caller writes.</summary>
[Collection(nameof(Undisturbed))]
public sealed class ScanFaultTests(ITestOutputHelper output) : IDisposable
{
    private const int Odometers = 100;

    private static readonly string Current = typeof(OdometerProgram).Assembly.Location;

    private readonly TemplateCluster _cluster = new(settings: "");
    private readonly Scratch _folder = new();
    private int _requests;

    private string BrakeFile => _folder.File("brake");

    [LongFact]
    public Task Each_event_counts_once_and_in_order_when_the_node_of_a_scan_and_the_primary_are_killed() =>
        _cluster.WithLogsAsync(output, async () =>
        {
            Choose(Current, slices: 1);
            await FillAsync(Current);

            await WhileWritingAsync(async () =>
            {
                await File.WriteAllTextAsync(BrakeFile, "");
                await RebuildAsync(First);
                await KillInScanAsync(slice => Task.FromResult(slice.Node));
                await KillInScanAsync(_ => PrimaryAsync());
                File.Delete(BrakeFile);
            });

            await CheckAsync(First);
        });

    [LongFact]
    public async Task Each_event_counts_once_and_in_order_when_projections_are_added_and_rebuilt_in_a_roll_out_and_a_rollback()
    {
        var released = await ReleasedCommit.BuildOdometerAsync(ReleasedCommit.Latest);
        await _cluster.WithLogsAsync(output, async () =>
        {
            Choose(released, slices: 3);
            await FillAsync(released);

            // The last release must continue what the new one has begun. On two nodes, the added group would forbid their stops.
            await WhileWritingAsync(async () =>
            {
                await File.WriteAllTextAsync(BrakeFile, "");
                await RollAsync(Current, 1);
                await RebuildAsync(First);
                await ProgressAsync(First, slice => slice.Node is "n1");
                Assert.DoesNotContain(await SlicesAsync(First), IsScanning);
                await RollAsync(released, 1);
                File.Delete(BrakeFile);
            });
            await CheckAsync(First);

            await WhileWritingAsync(async () =>
            {
                await File.WriteAllTextAsync(BrakeFile, "");
                await RollAsync(Current, 1, 2);
                await RebuildAsync(First);
                await RollAsync(Current, 3);
                File.Delete(BrakeFile);
            });
            await CheckAsync(First, Added);

            await WhileWritingAsync(async () =>
            {
                await File.WriteAllTextAsync(BrakeFile, "");
                await RebuildAsync(Added);
                await ProgressAsync(Added, IsScanning);
                await RollAsync(Current, 1);
                File.Delete(BrakeFile);
            });
            await CheckAsync(First, Added);
        });

        Task RollAsync(string program, params int[] nodes)
        {
            Choose(program, slices: 3, addsProjection: program == Current);
            return _cluster.RollOutAsync(program, nodes);
        }
    }

    public void Dispose()
    {
        _cluster.Dispose();
        _folder.Dispose();
    }

    private static bool IsScanning(SliceStatus slice) => slice.Offset.Contains('/');

    // Both programs must have one name, as two releases of an application do.
    private void Choose(string program, int slices, bool addsProjection = false) => _cluster.Arguments =
    [
        .. program == Current ? ["odometers"] : Array.Empty<string>(),
        $"--slices={slices}", $"--{Added}={addsProjection}", $"--brake={BrakeFile}", "--applicationName=Odometer",
    ];

    private async Task FillAsync(string program)
    {
        await _cluster.StartAsync(program, 1, 2, 3);
        for (var odometer = 0; odometer < Odometers; odometer++)
            await DriveAsync(odometer, miles: 10);
    }

    private async Task WhileWritingAsync(Func<Task> act)
    {
        var random = new Random(1);
        var acting = act();
        for (; !acting.IsCompleted; await Task.Delay(200))
            await DriveAsync(random.Next(Odometers), miles: 1);
        await acting;
    }

    /// <summary>The node starts again only after the others have continued the scan.</summary>
    private async Task KillInScanAsync(Func<SliceStatus, Task<string>> chooseNode)
    {
        var before = await ProgressAsync(First, IsScanning);
        var node = int.Parse((await chooseNode(before))[1..], CultureInfo.InvariantCulture);
        _cluster.Kill(node);
        var after = await ProgressAsync(First, slice => IsScanning(slice) && slice.Node != $"n{node}");
        output.WriteLine($"n{node} was killed between {before} and {after}");
        Assert.Equal(before.Offset.Split('/')[2], after.Offset.Split('/')[2]);     // the same cut, so the same scan
        await _cluster.StartAsync(Current, node);
    }

    /// <summary>Waits until such a slice has committed two different offsets.</summary>
    private async Task<SliceStatus> ProgressAsync(string projection, Func<SliceStatus, bool> holds)
    {
        Dictionary<int, string> first = [];
        return await RealCluster.UntilAsync($"a slice of '{projection}' advances", async () =>
        {
            foreach (var (index, slice) in (await SlicesAsync(projection)).Index())
            {
                if (slice is not { State: ProjectionState.Running, Offset.Length: > 0 } || !holds(slice))
                    continue;
                first.TryAdd(index, slice.Offset);
                if (first[index] != slice.Offset)
                    return slice;
            }

            return null;
        });
    }

    /// <summary>The entities are the oracle.</summary>
    private async Task CheckAsync(params string[] projections)
    {
        List<Mile> expected = [];
        for (var odometer = 0; odometer < Odometers; odometer++)
        {
            var mileage = await DriveAsync(odometer, miles: 0);
            expected.AddRange(Enumerable.Range(1, mileage.Miles).Select(mile => new Mile($"{odometer:d3}", mile)));
        }

        foreach (var projection in projections)
        {
            var logged = await RealCluster.UntilAsync($"'{projection}' has {expected.Count} events", async () =>
                await AskAsync<Mile[]>(HttpMethod.Get, $"/logbooks/{projection}") is var all && all.Length >= expected.Count ? all : null);
            Assert.Equal(expected, logged.OrderBy(mile => mile.Id, StringComparer.Ordinal));
        }
    }

    private Task<Mileage> DriveAsync(int odometer, int miles) => AskAsync<Mileage>(HttpMethod.Put, $"/odometers/{odometer:d3}/{miles}");

    private Task<JsonDocument> RebuildAsync(string projection) => AskAsync<JsonDocument>(HttpMethod.Put, $"/rebuilds/{projection}");

    private Task<SliceStatus[]> SlicesAsync(string projection) => AskAsync<SliceStatus[]>(HttpMethod.Get, $"/slices/{projection}");

    private Task<string> PrimaryAsync() => RealCluster.UntilAsync(
        "the journal has a primary", async () => await AskAsync<string[]>(HttpMethod.Get, "/primaries") is [var node] ? node : null);

    /// <summary>Asks one node after the other, until one answers.</summary>
    private Task<T> AskAsync<T>(HttpMethod method, string path) where T : class => RealCluster.UntilAsync($"{path} answers", async () =>
    {
        using var http = new HttpNode(_cluster.UrlOf(1 + (Interlocked.Increment(ref _requests) % 3)), null);
        var answer = await http.SendAsync(method, path);
        return answer.Status == 200 ? JsonSerializer.Deserialize<T>(answer.Body, JsonSerializerOptions.Web) : null;
    });
}
