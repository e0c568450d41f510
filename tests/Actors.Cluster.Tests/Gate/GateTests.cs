namespace Actors.Cluster.Tests;

/// <summary>What <c>.ci/run</c> runs, and what it skips.</summary>
[Collection(nameof(MostlyWaiting)), Gate]
public sealed class GateTests
{
    private const string Everything = "applications build checks format manual museum museum-applications One Two";
    private const string Green = "56 passed, 0 failed";

    [SkippableTheory]
    [InlineData("format", "build format", "0 passed, 1 failed")]
    [InlineData("build", "build format", "0 passed, 1 failed")]
    [InlineData("checks", "build checks format", "10 passed, 1 failed")]
    public async Task A_cheap_check_stops_the_run(string failing, string calls, string summary)
    {
        using var checkout = new SmallCheckout();
        checkout.Write("src/Library/Code.cs", $"{failing} fails");

        Assert.Equal((calls, summary), await checkout.RunAsync());
    }

    [SkippableFact]
    public async Task After_a_fix_in_one_test_only_its_project_and_the_steps_that_read_all_files_run_although_it_is_committed()
    {
        using var checkout = new SmallCheckout();
        checkout.Write("tests/Two.Tests/Code.cs", "Two fails");
        Assert.Equal((Everything, "56 passed, 1 failed"), await checkout.RunAsync());
        Assert.Equal(("build Two", "56 passed, 1 failed"), await checkout.RunAsync());
        var buildBeforeCommit = checkout.LastBuild;

        checkout.Write("tests/Two.Tests/Code.cs", "fixed");
        checkout.Commit();

        Assert.Equal(("build checks format manual Two", Green), await checkout.RunAsync());
        Assert.Equal(buildBeforeCommit, checkout.LastBuild);
        Assert.DoesNotContain("--no-incremental", checkout.LastBuild, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_step_runs_again_exactly_when_it_may_have_read_the_change()
    {
        (string Change, string Calls)[] steps =
        [
            ("git add --all", "build"),
            ("echo >>src/Library/Code.cs", Everything),
            ("chmod +x src/Library/Code.cs", Everything),
            ("echo >new.conf", Everything),
            ("export ACTORS_ALL_PAGES=1", Everything),
            ("touch --date '25 hours ago' artifacts/gate/green/*", Everything),
            ("echo >>src/Unused/Unused.csproj", Everything),
            ("echo >>docs/page.md", "build checks manual"),
            ("echo >src/Library/README.md", "build checks manual"),
            ("echo >docs/shown.md", "build checks manual Two"),
            ("echo >>src/Tool/Code.cs", "build checks format manual Two"),
            ("echo >tests/Two.Tests/embedded.md", "build checks manual Two"),
            ("echo >>tests/Two.Tests/Nested/Code.cs", "build checks format manual Two"),
            ("echo >>src/Imported/Code.cs", "build checks format manual Two"),
            ("echo >>src/Unused/Code.cs", "build checks format manual"),
            ("echo >src/Unused/linked.txt", "build checks format manual Two"),
            ("mkdir -p src/Actors.Application/Topics; echo >>src/Actors.Application/Topics/Code.cs",
                "applications build checks format manual museum-applications"),
            ("echo >tests/One.Tests/approved.txt", "applications build checks format manual One"),
            ("rm src/Library/Code.cs", Everything),
        ];
        using var checkout = new SmallCheckout();
        checkout.Write("src/Library/Untracked.cs", "");
        await checkout.RunAsync();

        foreach (var (change, calls) in steps)
            Assert.Equal((change, (calls, Green)), (change, await checkout.RunAsync($"{change}; .ci/run")));
    }

    [SkippableFact]
    public async Task The_last_step_of_a_project_leaves_out_only_the_parts_that_have_their_own_step()
    {
        using var checkout = new SmallCheckout();

        await checkout.RunAsync();

        Assert.Equal(["Tier!=Long&Part!=checks&Part!=manual&Part!=applications"], checkout.Last("One", "filter"));
        Assert.Equal(["Tier!=Long"], checkout.Last("Two", "filter"));
    }

    [SkippableFact]
    public async Task A_test_that_reads_a_file_outside_the_inputs_of_its_step_fails()
    {
        using var checkout = new SmallCheckout();
        await checkout.RunAsync();
        var unread = checkout.Last("Two", "unread");

        Assert.All(["src/Tool", "src/Library/Code.cs", "docs/shown.md"], path => GateInputs.Require(path, unread));
        Assert.All(
            [".", "src", "src/Unused/", "docs/page.md", "tests/One.Tests/Code.cs"],
            path => Assert.Throws<InvalidOperationException>(() => GateInputs.Require(path, unread)));
    }

    [SkippableFact]
    public async Task A_failure_of_the_museum_beside_the_tests_fails_the_run()
    {
        using var checkout = new SmallCheckout();
        checkout.Write("src/Library/Code.cs", "museum fails");

        Assert.Equal((Everything, "56 passed, 1 failed"), await checkout.RunAsync());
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

        checkout.Write("src/Library/Code.cs", "");

        Assert.Equal(("build Two", "10 passed, 0 failed"), await checkout.RunAsync(".ci/run Two.Tests"));
    }

    [SkippableFact]
    public async Task The_build_sees_a_change_although_the_file_has_an_old_time()
    {
        using var checkout = new SmallCheckout();
        await checkout.RunAsync(".ci/run checks");

        await checkout.RunAsync("echo >>src/Library/Code.cs; touch --date 2001-01-01 src/Library/Code.cs; .ci/run checks");

        Assert.NotEqual(2001, File.GetLastWriteTime(checkout.PathOf("src/Library/Code.cs")).Year);
    }

    [SkippableTheory]
    [InlineData("checks", "build checks format", 10)]
    [InlineData("tests", "applications build checks manual One Two", 50)]
    [InlineData("museum", "build museum museum-applications", 6)]
    public async Task An_argument_chooses_a_part(string part, string calls, int passed)
    {
        using var checkout = new SmallCheckout();

        Assert.Equal((calls, $"{passed} passed, 0 failed"), await checkout.RunAsync($".ci/run {part}"));
    }
}
