using System.Globalization;
using System.Text.RegularExpressions;
using Actors.Benchmarks.Load;
using Actors.Benchmarks.Systems;

namespace Actors.Benchmarks.Caches;

/// <summary>What a run of wrk found.</summary>
internal sealed record WrkResult(long Requests, double PerSecond, double P99Ms);

/// <summary>Runs <c>wrk</c> with 64 connections on the load's core.</summary>
internal sealed partial class Wrk
{
    private const int Connections = 64;

    private readonly string _script;

    /// <param name="folder">For its script; exists.</param>
    public Wrk(string folder)
    {
        _script = Path.Combine(folder, "paths.lua");
        File.WriteAllText(_script, """
            -- Arguments: the beginning of the path, then 'same', 'next' FIRST, 'random' COUNT or 'zipf' COUNT; and a seed.
            local prefix, kind, number
            function init(arguments)
              prefix, kind, number = arguments[1], arguments[2], tonumber(arguments[3])
              math.randomseed(tonumber(arguments[4]))
              if kind == "same" then
                local one = wrk.format("GET", prefix .. "same")
                request = function() return one end
              end
            end
            local exponent = 0.9
            function request()
              local name
              if kind == "next" then
                name, number = number, number + 1
              elseif kind == "random" then
                name = math.random(number) - 1
              else
                local most = number ^ (1 - exponent)
                name = math.floor((1 + math.random() * (most - 1)) ^ (1 / (1 - exponent)))
              end
              return wrk.format("GET", prefix .. string.format("%d", name))
            end
            """);
    }

    public WrkResult Run(string url, string prefix, string kind, long number, int seed, double seconds, string? coding = null)
    {
        string[] headers = coding is null ? [] : ["-H", $"Accept-Encoding: {coding}"];
        var output = new Tool("taskset", "util-linux").Run(
        [
            "-c", $"{CacheServer.LoadCore}", Tool.Wrk.Path, "-t1", $"-c{Connections}", $"-d{Math.Max(1, (int)seconds)}s", "--latency",
            .. headers, "-s", _script, url, "--", prefix, kind, $"{number}", $"{seed}",
        ]);
        if (Errors().Match(output) is { Success: true } errors)
            throw new BenchmarkException($"{url}{prefix}: {errors.Value}");
        var (number99, unit) = (Double(P99().Match(output).Groups[1].Value), P99().Match(output).Groups[2].Value);
        return new WrkResult(
            (long)Double(Total().Match(output).Groups[1].Value), Double(Rate().Match(output).Groups[1].Value), number99 * unit switch { "us" => 0.001, "ms" => 1, _ => 1000 });
    }

    /// <summary>As <see cref="Run"/>, for a <see cref="Warmup"/>. Returns the number of requests.</summary>
    public async Task<long> WarmUpAsync(string url, string prefix, string kind, long number, int seed, int? seconds)
    {
        long requests = 0;
        await Warmup.RunAsync(seconds, step =>
        {
            var result = Run(url, prefix, kind, kind == "next" ? number + requests : number, seed++, step);
            requests += result.Requests;
            return Task.FromResult(result.PerSecond);
        });
        return requests;
    }

    private static double Double(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"Non-2xx.*|Socket errors.*")]
    private static partial Regex Errors();

    [GeneratedRegex(@"99%\s+([\d.]+)(us|ms|s)")]
    private static partial Regex P99();

    [GeneratedRegex(@"(\d+) requests in")]
    private static partial Regex Total();

    [GeneratedRegex(@"Requests/sec:\s+([\d.]+)")]
    private static partial Regex Rate();
}
