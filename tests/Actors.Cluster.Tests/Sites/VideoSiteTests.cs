using System.Collections.Concurrent;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>Live HLS behind the preset <c>video</c>. The origin serves the files of ffmpeg, and states no times.</summary>
[Trait("Part", "sites")]
public sealed class VideoSiteTests(ITestOutputHelper output) : IDisposable
{
    private const int Seconds = 60;
    private const int Rate = 10;

    private readonly Scratch _folder = new();
    private readonly ConcurrentQueue<string> _requests = [];

    public void Dispose() => _folder.Dispose();

    [LongTheory]
    [InlineData(EdgeKind.Network)]
    [InlineData(EdgeKind.Serve)]
    public async Task Two_players_get_each_frame_of_a_live_minute_and_the_origin_sends_each_segment_once(EdgeKind kind)
    {
        Needs.Ffmpeg();
        using var camera = new LoggedProcess(
            Ffmpeg($"-re -f lavfi -i testsrc=size=160x90:rate={Rate} -c:v libx264 -preset ultrafast -g {Rate} "
                + "-hls_time 2 -hls_list_size 5 -hls_flags delete_segments+temp_file live.m3u8"),
            _folder.File("camera.log"), _folder.Path);
        camera.Start();
        await using var origin = await StartOriginAsync();
        await SiteEdge.WithAsync(kind, new("video", origin.Urls.Single(), IsSecure: false), output, async edge =>
        {
            await RealCluster.UntilAsync("ffmpeg writes a manifest", () => File.Exists(_folder.File("live.m3u8")));
            await Task.WhenAll(PlayAsync(edge), PlayAsync(edge));
        });

        Assert.Distinct(_requests.Where(path => path.EndsWith(".ts", StringComparison.Ordinal)));
    }

    private static string[] Ffmpeg(string arguments) => ["ffmpeg", "-nostdin", "-loglevel", "warning", .. arguments.Split(' ')];

    /// <summary>The player prints a line for each decoded frame, with its time in the third column.</summary>
    private async Task PlayAsync(SiteEdge edge)
    {
        var player = Ffmpeg($"-i {edge.Url}/live.m3u8 -frames:v {Seconds * Rate} -fps_mode passthrough -f framecrc -");
        var played = await NodeProgram.RunAsync(player, _folder.Path, TimeSpan.FromSeconds(1.5 * Seconds)).SucceedsAsync();
        output.WriteLine(played.Error);
        var frames = played.Output.Split('\n').Where(line => line is [not '#', ..]);
        var times = frames.Select(line => int.Parse(line.Split(',')[2], CultureInfo.InvariantCulture));
        Assert.Equal(Enumerable.Range(0, Seconds * Rate), times);
    }

    private async Task<WebApplication> StartOriginAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { WebRootPath = _folder.Path });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls($"http://127.0.0.1:{Ports.FreeInARow(1)}");
        var origin = builder.Build();
        origin.Use(next => context =>
        {
            _requests.Enqueue(context.Request.Path);
            return next(context);
        });
        origin.UseStaticFiles(new StaticFileOptions { ServeUnknownFileTypes = true });
        await origin.StartAsync();
        return origin;
    }
}
