namespace Actors.Cluster.Tests;

/// <summary>What <c>.ci/run</c> runs, and what it skips.</summary>
[Collection(nameof(MostlyWaiting)), Gate]
public sealed class GateTests
{
    private const string Everything = "build checks format museum One Two";
    private const string Green = "23 passed, 0 failed";

    [SkippableTheory]
    [InlineData("format", "format", "0 passed, 1 failed")]
    [InlineData("build", "build format", "0 passed, 1 failed")]
    [InlineData("checks", "build checks format", "10 passed, 1 failed")]
    public async Task A_cheap_check_stops_the_run(string failing, string calls, string summary)
    {
        using var checkout = new SmallCheckout();
        checkout.Write("src/Library.cs", $"{failing} fails");

        Assert.Equal((calls, summary), await checkout.RunAsync());
    }

    [SkippableFact]
    public async Task After_a_fix_in_one_test_only_the_checks_and_its_project_run_although_the_fix_is_committed()
    {
        using var checkout = new SmallCheckout();
        checkout.Write("tests/Two.Tests/Tests.cs", "Two fails");
        Assert.Equal((Everything, "23 passed, 1 failed"), await checkout.RunAsync());
        Assert.Equal(("build Two", "23 passed, 1 failed"), await checkout.RunAsync());
        var buildBeforeCommit = checkout.LastBuild;

        checkout.Write("tests/Two.Tests/Tests.cs", "fixed");
        checkout.Commit();

        Assert.Equal(("build checks format Two", Green), await checkout.RunAsync());
        Assert.Equal(buildBeforeCommit, checkout.LastBuild);
        Assert.DoesNotContain("--no-incremental", checkout.LastBuild, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("git add --all", "build")]
    [InlineData("echo >>src/Library.cs", Everything)]
    [InlineData("rm src/Library.cs", Everything)]
    [InlineData("chmod +x src/Library.cs", Everything)]
    [InlineData("echo >new.conf", Everything)]
    [InlineData("export ACTORS_ALL_PAGES=1", Everything)]
    [InlineData("touch --date '25 hours ago' artifacts/gate/green/*", Everything)]
    [InlineData("echo >>docs/page.md", "build checks format One Two")]
    [InlineData("echo >tests/One.Tests/approved.txt", "build checks format One Two")]
    public async Task A_step_runs_again_exactly_when_it_may_have_read_the_change(string change, string calls)
    {
        using var checkout = new SmallCheckout();
        checkout.Write("src/Untracked.cs", "");
        await checkout.RunAsync();

        Assert.Equal((calls, Green), await checkout.RunAsync($"{change}; .ci/run"));
    }

    [SkippableFact]
    public async Task In_CI_nothing_is_skipped()
    {
        using var checkout = new SmallCheckout();
        await checkout.RunAsync();

        Assert.Equal((Everything, Green), await checkout.RunAsync("CI=true .ci/run"));
        Assert.Contains("--no-incremental", checkout.LastBuild, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_result_is_not_kept_when_an_input_has_changed_during_the_run()
    {
        using var checkout = new SmallCheckout();
        checkout.Write("docs/page.md", "Two edits");
        await checkout.RunAsync(".ci/run Two.Tests");

        checkout.Write("src/Library.cs", "");

        Assert.Equal(("build Two", "10 passed, 0 failed"), await checkout.RunAsync(".ci/run Two.Tests"));
    }

    [SkippableFact]
    public async Task The_build_sees_a_change_although_the_file_has_an_old_time()
    {
        using var checkout = new SmallCheckout();
        await checkout.RunAsync(".ci/run checks");

        await checkout.RunAsync("echo >>src/Library.cs; touch --date 2001-01-01 src/Library.cs; .ci/run checks");

        Assert.NotEqual(2001, File.GetLastWriteTime(checkout.PathOf("src/Library.cs")).Year);
    }

    [SkippableTheory]
    [InlineData("checks", "build checks format", 10)]
    [InlineData("tests", "build One Two", 20)]
    [InlineData("museum", "museum", 3)]
    public async Task An_argument_chooses_a_part(string part, string calls, int passed)
    {
        using var checkout = new SmallCheckout();

        Assert.Equal((calls, $"{passed} passed, 0 failed"), await checkout.RunAsync($".ci/run {part}"));
    }
}
