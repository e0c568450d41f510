using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary><c>actors edge serve --disk</c> as a process that is killed, runs out of disk, or gets more than its memory holds.</summary>
[Gate]
public sealed class EdgeDiskTests : IAsyncLifetime, IDisposable
{
    private const int MiB = 1 << 20;

    private readonly Scratch _scratch = new();
    /// <summary>The origin's port. The next two ports are for clients and for purges.</summary>
    private readonly int _port = Ports.FreeInARow(3);
    private readonly TaskCompletionSource _broken = new();
    private readonly HttpClient _client = new();
    private LoggedProcess? _edge;
    private WebApplication? _origin;
    private int _requests;

    /// <summary><c>/SIZE</c> has that many MiB; <c>/SIZE/stops</c> never sends the second half.</summary>
    public async Task InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{_port}");
        _origin = builder.Build();
        _origin.Run(async context =>
        {
            Interlocked.Increment(ref _requests);
            var path = context.Request.Path.Value!.Split('/');
            var size = int.Parse(path[1], CultureInfo.InvariantCulture);
            context.Response.ContentLength = (long)size * MiB;
            context.Response.Headers.CacheControl = "max-age=600";
            for (var i = 0; i < size; i++)
            {
                if (path.Length > 2 && i == size / 2)
                    await _broken.Task.WaitAsync(context.RequestAborted);
                await context.Response.Body.WriteAsync(Block(i));
            }
        });
        await _origin.StartAsync();
        _edge = new LoggedProcess(
            [.. NodeProgram.Built, "edge", "serve", "--origin", _origin.Urls.Single(), "--http-port", $"{_port + 1}", "--disk", Disk], _scratch.File("log"), _scratch.Path);
        _client.BaseAddress = new Uri($"http://127.0.0.1:{_port + 1}");
    }

    public async Task DisposeAsync() => await _origin!.DisposeAsync();

    public void Dispose()
    {
        _client.Dispose();
        _edge?.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task An_edge_killed_during_a_fill_keeps_only_the_complete_responses()
    {
        await StartAsync();
        await AssertWholeAsync("/1");
        await AssertWholeAsync("/40");
        using (var response = await _client.GetAsync("/40/stops", HttpCompletionOption.ResponseHeadersRead))
        {
            var body = await response.Content.ReadAsStreamAsync();
            await body.ReadExactlyAsync(new byte[20 * MiB]);
            _edge!.Kill();
        }

        await StartAsync();
        await AssertWholeAsync("/1");
        await AssertWholeAsync("/40");
        Assert.Equal(3, _requests);
        _broken.SetResult();
        await AssertWholeAsync("/40/stops");
        Assert.Equal(4, _requests);
    }

    [Fact]
    public async Task A_purged_response_stays_away_when_the_edge_is_killed_after_its_answer()
    {
        await StartAsync();
        await AssertWholeAsync("/1");
        await AssertWholeAsync("/2");
        await UntilOnDiskAsync(2);
        using var purge = new StringContent(_client.BaseAddress + "1");
        using var answer = await _client.PostAsync(new Uri($"http://127.0.0.1:{_port + 2}/purge"), purge);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        _edge!.Kill();

        await StartAsync();
        await AssertWholeAsync("/2");
        Assert.Equal(2, _requests);
        await AssertWholeAsync("/1");
        Assert.Equal(3, _requests);
    }

    [SkippableFact]
    public async Task A_gigabyte_passes_through_256_MiB_of_memory_and_is_kept()
    {
        Needs.Linux("to read the peak of memory");
        await StartAsync();
        for (var i = 0; i < 2; i++)
            await AssertWholeAsync("/1024");
        Assert.Equal(1, _requests);
        AssertPeak(megabytes: 256);
    }

    [LongFact]
    public async Task Ten_gigabytes_that_do_not_fit_on_the_disk_pass_through_256_MiB_of_memory()
    {
        await StartAsync();
        await AssertWholeAsync("/10240");
        AssertPeak(megabytes: 256);
    }

    [SkippableFact]
    public async Task A_full_disk_stops_no_answer()
    {
        Needs.RootAndMounts();
        Directory.CreateDirectory(Disk);
        using var disk = new SmallDisk(megabytes: 24);
        disk.Mount(Disk);
        await StartAsync();
        await AssertWholeAsync("/1");
        disk.Fill();
        await AssertWholeAsync("/40");
        await AssertWholeAsync("/2");
        await AssertWholeAsync("/2");
        Assert.Equal(3, _requests);
        Assert.Contains("No space left on device", _edge!.Log, StringComparison.Ordinal);
        _edge.Kill();
    }

    private string Disk => _scratch.File("disk");

    private static byte[] Block(int number)
    {
        var block = new byte[MiB];
        block.AsSpan().Fill((byte)number);
        return block;
    }

    private async Task StartAsync()
    {
        _edge!.Start();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        await new Poller(limit).UntilAsync(AnswersAsync);

        async Task<bool> AnswersAsync()
        {
            try
            {
                using var socket = new System.Net.Sockets.TcpClient();
                await socket.ConnectAsync("127.0.0.1", _port + 1, limit.Token);
                return true;
            }
            catch (System.Net.Sockets.SocketException)
            {
                return false;
            }
        }
    }

    /// <summary>The edge never had more memory than this, that of the runtime included.</summary>
    private void AssertPeak(int megabytes)
    {
        var peak = File.ReadLines($"/proc/{_edge!.Pid}/status").Single(line => line.StartsWith("VmHWM:", StringComparison.Ordinal));
        Assert.InRange(int.Parse(peak.Split(' ', StringSplitOptions.RemoveEmptyEntries)[^2], CultureInfo.InvariantCulture), 0, megabytes * 1024);
    }

    private async Task UntilOnDiskAsync(int count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var figure = $"http_cache_storage=\"disk\"}} {count}\n";
        await new Poller(limit).UntilAsync(
            () => _client.GetStringAsync(new Uri($"http://127.0.0.1:{_port + 2}/metrics"), limit.Token),
            text => text.Contains(figure, StringComparison.Ordinal));
    }

    private async Task AssertWholeAsync(string path)
    {
        using var response = await _client.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(long.Parse(path.Split('/')[1], CultureInfo.InvariantCulture) * MiB, response.Content.Headers.ContentLength);
        var body = await response.Content.ReadAsStreamAsync();
        var block = new byte[MiB];
        for (var i = 0; i < response.Content.Headers.ContentLength / MiB; i++)
        {
            await body.ReadExactlyAsync(block);
            Assert.False(block.AsSpan().ContainsAnyExcept((byte)i), $"{path} has other bytes in its MiB {i}");
        }

        Assert.Equal(-1, body.ReadByte());
    }
}
