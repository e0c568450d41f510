using System.Text.Json.Nodes;
using static Actors.Cluster.Tests.ExpectedJson;

namespace Actors.Cluster.Tests;

/// <summary>An application that has moved from SQLite with release 0.3.0 gets the current libraries.</summary>
[Collection(nameof(MostlyWaiting)), Gate]
[Trait("Part", "applications")]
public sealed class ImportedJournalTests(ImportedJournalBuild build, ITestOutputHelper output)
    : IClassFixture<ImportedJournalBuild>, IAsyncLifetime, IDisposable
{
    private const string Switched = "data/moved";

    private static readonly string[] Accounts = ["ann", "bob", "Ann", "gone", "trimmed", "only-snapshot", "large", "old-row", "holes"];

    private readonly Scratch _scratch = new();
    private string _folder = "";
    private JsonNode _expected = null!;

    public async Task InitializeAsync()
    {
        _folder = await ReleasedArchive.UnpackAsync(ReleasedArchive.Fifth, _scratch);
        _expected = await ExpectedInAsync(_folder);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public Task The_journal_gives_the_same_answers_and_takes_new_events() => RequireJournalAsync("");

    [Fact]
    public Task A_new_node_restores_the_journal_from_its_increments()
    {
        Directory.Delete(Path.Combine(_folder, Switched, "n5"), recursive: true);
        return RequireJournalAsync($"restore-from = {Switched}/backups, restore-time = \"{_expected["moved, time"]}\"");
    }

    [Fact]
    public async Task An_unfinished_import_is_finished_and_gives_the_answers_of_the_SQL_plugin()
    {
        using var application = Start("data/importing", stage: "switch");
        await SwitchedAsync(application);

        RequireSame(_expected["sql"], await AnswersAsync(application));
    }

    [Fact]
    public async Task The_switched_journal_still_equals_its_database_and_raises_no_alarm()
    {
        using var application = Start(Switched, stage: "switch");
        await SwitchedAsync(application);

        Assert.Null(JsonNode.Parse(await application.PostAsync("journals/persistence/verify"))!["difference"]);
        Assert.DoesNotContain("written after the switch", $"{await application.ReadAsync("application")}", StringComparison.Ordinal);
    }

    private static async Task ReadyAsync(ArchivedApplication application)
    {
        await application.ApiReadyAsync();
        await RealCluster.UntilAsync("the application listens", async () =>
            await application.Servers[0].SendAsync(HttpMethod.Get, "none") is { Status: 404 } answer ? answer : null);
    }

    private static async Task SwitchedAsync(ArchivedApplication application)
    {
        await ReadyAsync(application);
        await RealCluster.UntilAsync("the import has switched", async () =>
            $"{await application.ReadAsync("application")}".Contains("switched", StringComparison.Ordinal) ? "" : null);
    }

    private static async Task<Dictionary<string, object>> AnswersAsync(ArchivedApplication application)
    {
        return new()
        {
            ["recoveries"] = await EachAsync(Accounts, id => application.WebAsync("POST", $"accounts/{id}", new { kind = "read" })),
            ["all events"] = await application.WebAsync("GET", "events"),
            ["events after an offset in a gap"] = await application.WebAsync("GET", "events?after=500"),
            ["events by tag"] = await EachAsync(["all", "note"], tag => application.WebAsync("GET", $"events?tag={tag}")),
            ["events by id"] = await EachAsync(Accounts, id => application.WebAsync("GET", $"events?id={id}")),
        };

        static async Task<object> EachAsync(string[] names, Func<string, Task<JsonNode>> read) =>
            names.Zip(await Task.WhenAll(names.Select(read))).ToDictionary();
    }

    private ArchivedApplication Start(string data, string stage, string settings = "") => new(
        build.CommandLine, _folder, data, ["n5"], $"cluster = moved, {ArchivedBackups.Schedule}\n{settings}", output,
        clock: null, ("STAGE", stage), ("DATABASE", Path.Combine(_folder, "data/sql/journal.db")));

    private async Task RequireJournalAsync(string settings)
    {
        using var application = Start(Switched, stage: "removed", settings);
        await ReadyAsync(application);

        RequireSame(_expected["moved"], await AnswersAsync(application));
        RequireSame(_expected["moved, journal"], await application.JournalAsync());

        foreach (var id in (string[])["ann", "old-row", "new"])
            await application.WebAsync("POST", $"accounts/{id}", new { kind = "entries", number = 1 });
        var lastOffset = $"{_expected["moved"]!["all events"]!.AsArray()[^1]}".Split(' ')[0];
        var added = (await application.WebAsync("GET", $"events?after={lastOffset}")).AsArray().GetValues<string>();
        Assert.Equal(["ann 94", "old-row 8", "new 1"], added.Select(line => string.Join(' ', line.Split(' ')[1..3])));
    }
}
