using System.Globalization;
using System.Text.Json;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>The server that all caches ask: <c>/SIZE/anything</c> has so many bytes and may be kept for a day.</summary>
internal sealed class OriginServer : IDisposable
{
    public static readonly int[] Sizes = [100, 1000, 16_000, 100_000];

    /// <summary><c>/stored-SIZE/anything</c> is JSON of so many bytes. <c>/passing-SIZE/anything</c> is too, but is not kept.</summary>
    public static readonly int[] TextSizes = [2_000, 100_000];

    private readonly ServerProcess _process;
    private readonly HttpClient _client = new();

    /// <param name="folder">For its files; exists.</param>
    public OriginServer(string folder)
    {
        Port = Site.FreePorts(1)[0];
        foreach (var size in Sizes)
            File.WriteAllText(Path.Combine(folder, $"{size}"), new string('x', size));
        foreach (var size in TextSizes)
            File.WriteAllText(Path.Combine(folder, $"text-{size}"), Orders()[..size]);
        var config = Path.Combine(folder, "origin.conf");
        File.WriteAllText(config, $$"""
            daemon off;
            worker_processes 1;
            pid {{folder}}/pid;
            error_log stderr error;
            events { worker_connections 4096; }
            http {
              access_log off;
              sendfile off;
              keepalive_requests 1000000000;
              open_file_cache max=100;
              client_body_temp_path {{folder}}/temp;
              proxy_temp_path {{folder}}/temp;
              server {
                listen 127.0.0.1:{{Port}};
                root {{folder}};
                location = /requests { stub_status; }
                location ~ ^/(?<size>\d+)/ { try_files /$size =404; add_header Cache-Control max-age=86400; }
                location ~ ^/stored-(?<size>\d+)/ { try_files /text-$size =404; add_header Cache-Control max-age=86400; }
                location ~ ^/passing-(?<size>\d+)/ { try_files /text-$size =404; add_header Cache-Control no-store; }
              }
            }
            """);
        _process = new ServerProcess("origin", ["taskset", "-c", $"{CacheServer.LoadCore}", Tool.Nginx.Path, "-e", "stderr", "-c", config, "-p", folder]);
        _process.Start();
    }

    public int Port { get; }

    /// <summary>Requests that it got until now.</summary>
    public async Task<long> RequestsAsync(CancellationToken cancellation)
    {
        var status = await Wait.ForAsync("origin: no answer", [_process], async () => await _client.GetStringAsync(new Uri($"http://127.0.0.1:{Port}/requests"), cancellation), cancellation);

        // The third line: accepted connections, handled ones, requests.
        return long.Parse(status.Split('\n')[2].Split(' ', StringSplitOptions.RemoveEmptyEntries)[2], CultureInfo.InvariantCulture);
    }

    public void Dispose()
    {
        _client.Dispose();
        _process.Stop();
        _process.Dispose();
    }

    private static string Orders()
    {
        var random = new Random(1);
        return JsonSerializer.Serialize(Enumerable.Range(0, 2_000).Select(_ => new
        {
            Id = random.GetHexString(12),
            Customer = $"customer-{random.Next(500)}",
            Placed = DateTime.UnixEpoch.AddSeconds(random.Next()),
            Lines = Enumerable.Range(0, random.Next(1, 5))
                .Select(_ => new { Item = $"item-{random.Next(80)}", Cents = random.Next(9_999) }),
        }));
    }
}
