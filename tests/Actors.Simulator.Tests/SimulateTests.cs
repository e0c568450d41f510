using System.Diagnostics;
using System.Runtime.Versioning;
using AppNamespace;
using CsCheck;
using Mono.Cecil;
using PublicApiGenerator;

namespace Actors.Simulator.Tests;

public sealed class SimulateTests : IDisposable
{
    private readonly DirectoryInfo _cache = Directory.CreateTempSubdirectory("actors-runtime-");

    public void Dispose() => _cache.Delete(recursive: true);

    [Fact, Trait("Part", "checks")]
    public void The_public_types_are_the_approved_ones() => Approved.Require(
        "Actors.Simulator",
        typeof(Simulate).Assembly.GeneratePublicApi(new() { IncludeAssemblyAttributes = false })
            .ReplaceLineEndings("\n").Trim().Split('\n'),
        "Tests that were written against a release must still compile and run.");

    [Fact]
    public async Task A_test_that_captures_a_variable_is_refused()
    {
        var nodes = 3;

        await Assert.ThrowsAsync<ArgumentException>("test", () => Simulate.ApplicationAsync<Cart>(cluster => cluster.StartAsync(nodes++)));
    }

    [Fact]
    public void Ranges_give_their_numbers() => Gen.Select(Gen.Int[0, int.MaxValue - 9], Gen.Int[0, 9]).Array[1, 4].Sample(ranges =>
        Assert.Equal(
            ranges.SelectMany(range => Enumerable.Range(range.Item1, range.Item2 + 1)),
            Simulate.ParseNumbers(string.Join(", ", ranges.Select(range => $"{range.Item1}-{range.Item1 + range.Item2}")))));

    [Theory]
    [InlineData("5-1")]
    [InlineData("-1")]
    [InlineData("1,")]
    [InlineData("0-2147483647")]
    public void A_text_that_would_run_no_seed_or_too_many_is_refused(string text) => Assert.Null(Simulate.ParseNumbers(text));

    [SkippableFact]
    public void The_installed_runtime_has_each_method_and_field_that_virtual_time_needs()
    {
        Needs.Linux("for virtual time");

        var program = PrivateRuntime.Ensure(_cache.FullName);

        var library = Directory.GetFiles(Path.GetDirectoryName(program)!, "System.Private.CoreLib.dll", SearchOption.AllDirectories);
        using var core = ModuleDefinition.ReadModule(Assert.Single(library));
        Assert.Equal(Enum.GetNames<Hook>(), core.GetType("System", RuntimePatch.HooksClass).Fields.Select(hook => hook.Name));
        Assert.NotNull(Hooks.StartBody);
    }

    [Fact, Gate]
    public Task A_test_that_chooses_no_time_gets_the_virtual_one() => Simulate.ApplicationAsync<Cart>(static async cluster =>
    {
        await cluster.StartAsync(faults: 0, nodes: 1);
        Assert.True(cluster.HasVirtualTime);
    }, new SimulateOptions { Seeds = 1 });

    [Fact, Gate, SupportedOSPlatform("linux")]
    public async Task Such_a_test_fails_where_there_is_no_virtual_time()
    {
        _cache.UnixFileMode |= UnixFileMode.OtherWrite;
        string[] test = ["test", typeof(Cart).Assembly.Location, "--filter", nameof(A_test_that_chooses_no_time_gets_the_virtual_one)];
        var start = new ProcessStartInfo("dotnet", test) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment[PrivateRuntime.CacheVariable] = _cache.FullName;

        var run = await Process.RunAndCaptureTextAsync(start);

        Assert.Equal(1, run.ExitStatus.ExitCode);
        Assert.Matches("NotSupportedException : Virtual time does not work here.*set ACTORS_TIME=real", run.StandardOutput);
    }

    [Fact, Gate]
    public async Task Parallel_tests_end_with_one_copy_of_the_runtime_and_leave_the_installed_one_alone()
    {
        var installed = typeof(object).Assembly.Location;
        var written = File.GetLastWriteTimeUtc(installed);

        var copies = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(() => PrivateRuntime.Ensure(_cache.FullName))));

        Assert.Equal(Path.GetDirectoryName(Assert.Single(copies.Distinct())), Assert.Single(_cache.GetDirectories()).FullName);
        Assert.Equal(written, File.GetLastWriteTimeUtc(installed));
    }

    [Fact, Gate, SupportedOSPlatform("linux")]
    public void A_cache_that_other_users_can_write_is_refused()
    {
        _cache.UnixFileMode |= UnixFileMode.OtherWrite;

        Assert.Contains("other users", Assert.Throws<NotSupportedException>(() => PrivateRuntime.Ensure(_cache.FullName)).Message);
    }
}
