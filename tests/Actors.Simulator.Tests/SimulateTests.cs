using System.Runtime.Versioning;
using AppNamespace;
using CsCheck;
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
