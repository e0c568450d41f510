using System.Diagnostics;
using System.Text;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>One HTTP cache in front of the benchmark's origin, on a core of its own.</summary>
internal sealed class CacheServer : IDisposable
{
    public const string Ours = "actors";

    /// <summary>Of the servers that are measured. The load and the origin have <see cref="LoadCore"/>.</summary>
    public const int Core = 0;
    public const int LoadCore = 1;

    private const int MaxObjects = 2_000_000;

    private readonly ServerProcess _process;
    private readonly string? _log;

    private CacheServer(string name, string version, int port, IReadOnlyList<string> commandLine, string? log = null)
    {
        _log = log;
        (Name, Version, Url) = (name, version, $"http://127.0.0.1:{port}");
        _process = new ServerProcess(name, ["taskset", "-c", $"{Core}", .. commandLine]);
    }

    public string Name { get; }
    public string Version { get; }
    public string Url { get; }

    /// <summary>Resident memory with that of its child processes, in bytes.</summary>
    public long ResidentBytes => ProcessCpu.TreeOf(_process.Pid).Sum(ProcessCpu.ResidentBytes);

    /// <param name="name">actors, distribution, nginx, varnish or trafficserver.</param>
    /// <param name="folder">For its files; exists.</param>
    /// <param name="memory">For responses, in bytes.</param>
    /// <param name="hasLog">actors and nginx write an access log in the combined format.</param>
    /// <param name="copies">Another folder for the copies of nginx.</param>
    public static CacheServer Create(
        string name, string folder, int originPort, long memory, bool hasLog = false, string? copies = null, bool compresses = false)
    {
        var log = hasLog ? Path.Combine(folder, "access.log") : null;
        var port = Site.FreePorts(1)[0];
        return name switch
        {
            Ours => Actors(folder, port, originPort, memory, log, compresses),
            "distribution" => Distribution(folder, port, originPort, memory),
            "nginx" => Nginx(folder, port, originPort, memory, log, copies ?? folder, compresses),
            "varnish" => Varnish(folder, port, originPort, memory),
            "trafficserver" => TrafficServer(folder, port, originPort, memory),
            _ => throw new BenchmarkException($"'{name}' is no cache that can be measured: actors, distribution, nginx, varnish and trafficserver are"),
        };
    }

    public async Task StartAsync(CancellationToken cancellation)
    {
        _process.Start();
        using var client = new HttpClient();
        await Wait.ForAsync($"{Name}: no answer", [_process], async () =>
        {
            using var answer = await client.GetAsync(new Uri($"{Url}/1000/ready"), cancellation);
            return answer.EnsureSuccessStatusCode();
        }, cancellation);
    }

    public long CountLogLines() => File.ReadLines(_log!).LongCount();

    /// <summary>Waits up to 10 s for the end of work in the background, which would slow down the next server on this core.</summary>
    public async Task RestAsync(CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < 10;)
        {
            var before = Seconds();
            await Task.Delay(300, cancellation);
            if (Seconds() - before < 0.025)
                return;
        }

        double Seconds() => ProcessCpu.TreeOf(_process.Pid).Sum(ProcessCpu.Seconds);
    }

    /// <summary>kill -9, also of its child processes.</summary>
    public void Kill()
    {
        foreach (var pid in ProcessCpu.TreeOf(_process.Pid).ToList())
        {
            using var process = Process.GetProcessById(pid);
            process.Kill();
        }
    }

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Stop(); // some have child processes that outlive a kill
        _process.Dispose();
    }

    private static CacheServer Actors(string folder, int port, int originPort, long memory, string? log, bool compresses)
    {
        var config = Write(folder, "edge.conf", $$"""
            edge {
              origin = "http://127.0.0.1:{{originPort}}"
              http.port = {{port}}
              management-port = {{Site.FreePorts(1)[0]}}
              memory = {{memory}}
              compress = {{(compresses ? "on" : "off")}}
              {{(log is null ? "" : $"access-log.file = \"{log}\"")}}
            }
            """);
        return new CacheServer(
            Ours, NodeProgram.Version, port,
            NodeProgram.CommandLine("edge", "serve", "--config", config), log);
    }

    /// <summary>Our cache as the only node of a delivery network, with the rules of a distribution.</summary>
    private static CacheServer Distribution(string folder, int port, int originPort, long memory)
    {
        var ports = Site.FreePorts(3);
        return new CacheServer("distribution", "Actors with a distribution", port, EdgeNetwork.Node(
            folder, "n1", ports[0], originPort, $"actors.nodes.n1 = \"127.0.0.1:{ports[1]}\", actors.edges.memory = {memory}", EdgeNetwork.Listeners("n1", port, ports[2])));
    }

    /// <summary>With <c>sendfile off</c>, open files kept and connections to the origin kept, which is its fastest setting for these measurements.</summary>
    private static CacheServer Nginx(string folder, int port, int originPort, long memory, string? log, string copies, bool compresses)
    {
        var config = Write(folder, "nginx.conf", $$"""
            daemon off;
            worker_processes 1;
            worker_rlimit_nofile 16000;
            pid {{folder}}/pid;
            error_log stderr error;
            events { worker_connections 4096; }
            http {
              access_log {{(log is null ? "off" : $"{log} combined buffer=64k flush=1s")}};
              sendfile off;
              keepalive_requests 1000000000;
              open_file_cache max=10000;
              gzip {{(compresses ? "on" : "off")}};
              gzip_types text/plain;
              proxy_temp_path {{folder}}/temp;
              proxy_cache_path {{copies}}/cache levels=2:2 keys_zone=all:{{Math.Max(16, MaxObjects / 8000)}}m max_size={{memory}}
                inactive=1d use_temp_path=off manager_files=10000 manager_sleep=50ms;
              upstream origin { server 127.0.0.1:{{originPort}}; keepalive 64; keepalive_requests 1000000000; }
              server {
                listen 127.0.0.1:{{port}};
                location / {
                  proxy_pass http://origin;
                  proxy_http_version 1.1;
                  proxy_set_header Connection "";
                  proxy_cache all;
                }
              }
            }
            """);
        return new CacheServer(
            "nginx", $"nginx {Tool.Nginx.Version("-v")}", port, [Tool.Nginx.Path, "-e", "stderr", "-c", config, "-p", folder], log);
    }

    private static CacheServer Varnish(string folder, int port, int originPort, long memory)
    {
        var config = Write(folder, "edge.vcl", $$"""
            vcl 4.1;
            backend default { .host = "127.0.0.1"; .port = "{{originPort}}"; }
            """);
        return new CacheServer(
            "varnish", $"Varnish {Tool.Varnish.Version("-V")}", port,
            [Tool.Varnish.Path, "-F", "-n", folder, "-f", config, "-a", $"127.0.0.1:{port}", "-s", $"malloc,{memory}", "-p", "thread_pools=1", "-p", "thread_pool_min=100"]);
    }

    private static CacheServer TrafficServer(string folder, int port, int originPort, long memory)
    {
        var (configs, disk) = (Folder("etc"), Folder("disk"));
        var root = Write(folder, "runroot.yaml", $"""
            prefix: /usr
            exec_prefix: /usr
            bindir: /usr/bin
            sbindir: /usr/sbin
            includedir: /usr/include
            libdir: /usr/lib/trafficserver
            libexecdir: /usr/lib/trafficserver/modules
            sysconfdir: {configs}
            datadir: {Folder("data")}
            localstatedir: {folder}
            runtimedir: {Folder("run")}
            logdir: {Folder("log")}
            cachedir: {disk}
            """);
        Write(configs, "records.config", $"""
            CONFIG proxy.config.http.server_ports STRING {port}:ip-in=127.0.0.1
            CONFIG proxy.config.admin.user_id STRING #-1
            CONFIG proxy.config.exec_thread.autoconfig INT 0
            CONFIG proxy.config.exec_thread.limit INT 1
            CONFIG proxy.config.cache.ram_cache.size INT {memory}
            CONFIG proxy.config.cache.min_average_object_size INT 1000
            CONFIG proxy.config.log.logging_enabled INT 0
            CONFIG proxy.config.http.cache.required_headers INT 0
            CONFIG proxy.config.url_remap.remap_required INT 1
            CONFIG proxy.config.reverse_proxy.enabled INT 1
            CONFIG proxy.config.diags.output.fatal STRING E
            """);
        Write(configs, "ip_allow.yaml", """
            ip_allow:
              - apply: in
                ip_addrs: 127.0.0.1
                action: allow
                methods: ALL
            """);
        Write(configs, "remap.config", $"map / http://127.0.0.1:{originPort}/");
        Write(configs, "storage.config", $"{disk} {Math.Max(memory, 256 << 20)}");
        return new CacheServer("trafficserver", $"Traffic Server {Tool.TrafficServer.Version()}", port, [Tool.TrafficServer.Path, $"--run-root={root}"]);

        string Folder(string name) => Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
    }

    private static string Write(string folder, string name, string text)
    {
        var path = Path.Combine(folder, name);
        File.WriteAllText(path, text + "\n", Encoding.ASCII);
        return path;
    }
}
