using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Actors.Benchmarks.Systems;

/// <summary>A program that the benchmarks need, and the package it comes from.</summary>
internal sealed partial record Tool(string Executable, string Package, string Installer = "apt-get install")
{
    public static readonly Tool Chromium = new("chromium", "chromium");
    public static readonly Tool Compiler = new("cc", "gcc libc6-dev");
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
        using var process = Process.Start(new ProcessStartInfo(Path, [option]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        return VersionNumber().Match(process.StandardOutput.ReadToEnd() + error.Result).Value;
    }

    /// <summary>Runs it to its end and returns what it printed.</summary>
    /// <exception cref="BenchmarkException">It failed.</exception>
    public string Run(params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(Path, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0
            ? output
            : throw new BenchmarkException($"'{Executable} {string.Join(' ', arguments)}' failed: {(error.Result + output).Trim()}");
    }

    [GeneratedRegex(@"\d+(\.\d+)+")]
    private static partial Regex VersionNumber();
}
