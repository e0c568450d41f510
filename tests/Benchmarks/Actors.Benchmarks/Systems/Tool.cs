using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Actors.Benchmarks.Systems;

/// <summary>A program that the benchmarks need, and the package it comes from.</summary>
internal sealed partial record Tool(string Executable, string Package, string Installer = "apt-get install")
{
    public static readonly Tool Chromium = new("chromium", "chromium");
    public static readonly Tool Compiler = new("cc", "gcc libc6-dev");
    public static readonly Tool Dotnet = new("dotnet", $"dotnet-sdk-{Environment.Version.ToString(fieldCount: 2)}");
    public static readonly Tool Etcd = new("etcd", "etcd-server");
    public static readonly Tool Etcdctl = new("etcdctl", "etcd-client");
    public static readonly Tool Redis = new("redis-server", "redis-server");
    public static readonly Tool Valkey =
        new("valkey-server", "valkey-server", "add DIR/bin to the end of PATH after micromamba create -p DIR -c conda-forge");
    public static readonly Tool Nginx = new("nginx", "nginx");
    public static readonly Tool Varnish = new("varnishd", "varnish");
    public static readonly Tool TrafficServer = new("traffic_server", "trafficserver");
    public static readonly Tool Wrk = new("wrk", "wrk");

    /// <summary>The full path.</summary>
    /// <exception cref="BenchmarkException">It is not installed.</exception>
    public string Path =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
            .Select(folder => System.IO.Path.Combine(folder, Executable))
            .FirstOrDefault(File.Exists)
        ?? throw new BenchmarkException($"{Executable} not found: {Installer} {Package}");

    /// <summary>The first version number that it prints, on whatever stream and with whatever exit code.</summary>
    public string Version(string option = "--version")
    {
        var run = Process.RunAndCaptureText(Path, [option]);
        return VersionNumber().Match(run.StandardOutput + run.StandardError).Value;
    }

    /// <summary>Runs it to its end and returns what it printed.</summary>
    /// <exception cref="BenchmarkException">It failed.</exception>
    public string Run(params string[] arguments)
    {
        var run = Process.RunAndCaptureText(Path, arguments);
        if (run.ExitStatus.ExitCode == 0)
            return run.StandardOutput;
        var printed = run.StandardError + run.StandardOutput;
        throw new BenchmarkException($"'{Executable} {string.Join(' ', arguments)}' failed: {printed.Trim()}");
    }

    [GeneratedRegex(@"\d+(\.\d+)+")]
    private static partial Regex VersionNumber();
}
