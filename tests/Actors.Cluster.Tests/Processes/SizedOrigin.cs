using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

/// <summary>An origin that answers <c>/SIZE/anything</c> with that many bytes.</summary>
internal sealed class SizedOrigin(WebApplication server) : IAsyncDisposable
{
    public string Url => server.Urls.Single();

    public static async Task<SizedOrigin> StartAsync()
    {
        var block = new byte[1 << 16];
        var server = await LoopbackServer.StartAsync(async context =>
        {
            var (response, left) = (context.Response, int.Parse(context.Request.Path.Value!.Split('/')[1], null));
            (response.ContentLength, response.Headers.CacheControl, response.Headers.ETag) = (left, "max-age=3600", "\"1\"");
            for (; left > 0; left -= block.Length)
                await response.Body.WriteAsync(block.AsMemory(0, Math.Min(left, block.Length)), context.RequestAborted);
        });
        return new SizedOrigin(server);
    }

    /// <summary>Runs a test with <c>actors edge serve</c> for site.test in front of this origin.</summary>
    /// <param name="test">Gets the process and its port. The next port is for management.</param>
    public async Task WithEdgeAsync(Scratch folder, string settings, Func<LoggedProcess, int, Task> test)
    {
        var (port, file) = (Ports.FreeInARow(2), folder.File("edge.conf"));
        await File.WriteAllTextAsync(file, $"edge {{ origin = \"{Url}\", hosts = [site.test], http.port = {port}\n{settings}\n}}");
        using var edge = new LoggedProcess([.. NodeProgram.Built, "edge", "serve", "--config", file], folder.File("output"), folder.Path);
        edge.Start();
        await RealCluster.UntilAsync("the edge listens", () => edge.Log.Contains($":{port}", StringComparison.Ordinal));
        await test(edge, port);
    }

    /// <summary>Gets the objects <c>/SIZE/0</c>, <c>/SIZE/1</c> and so on from an edge.</summary>
    /// <param name="revisits">Some objects stay popular, so that the evicted ones leave gaps between them.</param>
    public static async Task LoadAsync(int port, int size, int count, bool revisits = false)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { DefaultRequestHeaders = { Host = "site.test" } };
        await Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (number, stop) =>
        {
            for (var i = 0; i < (revisits && number % 20 == 0 ? 4 : 1); i++)
            {
                await using var body = await http.GetStreamAsync($"http://127.0.0.1:{port}/{size}/{number}", stop);
                await body.CopyToAsync(Stream.Null, stop);
            }
        });
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
