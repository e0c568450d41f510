using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>A copy of the template runs under <c>actors up --project</c>, and its developer breaks nodes and changes the code.</summary>
[Collection(nameof(Undisturbed))]
public sealed class TemplateUpTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>A projection tries again for a while before it counts as stopped.</summary>
    private const int RetriesMs = 180_000;

    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);

    private readonly Scratch _folder = new();
    private readonly int _webPort = Ports.FreeInARow(3);

    private string Project => _folder.File("shop");

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public Task The_page_tells_the_wait_of_a_caller_an_old_entity_and_a_projection_that_throws() => WithAsync(async up =>
    {
        Needs.Chromium();
        await using var browser = await Browser.StartAsync();
        Assert.Equal(400, (await SendAsync(1, HttpMethod.Put, "/carts/a%2Fb/tea")).Status);
        Assert.Equal(200, (await SendAsync(1, HttpMethod.Put, "/carts/ann/tea")).Status);
        var page = await browser.OpenAsync($"{up.Urls[0]}/#type=carts&entity=ann", output);
        await Expect(page.Locator("#health")).ToHaveTextAsync("All 3 nodes serve");
        await Expect(page.Locator("#writer")).ToBeHiddenAsync();
        await Expect(page.Locator("#entity-note")).ToContainTextAsync("its shard was on n");
        var note = (await page.TextContentAsync("#entity-note"))!;
        var owner = int.Parse(Regex.Match(note, @"on n(\d)").Groups[1].Value, CultureInfo.InvariantCulture);
        var caller = (owner % 3) + 1;

        // The page may show the pause only after the failover, so the caller does not wait for that.
        await page.RunAndWaitForResponseAsync(() => page.Button($"Pause: n{owner}").ClickAsync(), new Regex("do=pause"));
        var clock = Stopwatch.StartNew();
        var shown = ShowsPauseAsync();
        Assert.Equal(200, (await SendAsync(caller, HttpMethod.Put, "/carts/ann/milk")).Status);
        output.WriteLine($"the caller has waited {clock.Elapsed}");
        await shown;

        await Expect(page.Locator("#entity-note")).ToContainTextAsync($"This may be old, because n{owner} has not answered");
        await Expect(page.Locator("#events")).ToContainTextAsync($"n{owner} was paused.");
        await Expect(page.Locator("#events")).ToContainTextAsync($"n{owner} was evicted, because it was silent.");
        await Expect(page.Locator("#events")).ToContainTextAsync($"Callers at n{caller} waited up to");
        output.WriteLine(string.Join('\n', await page.HistoryAsync()));
        await page.Button($"Kill: n{owner}").ClickAsync();
        await page.Button($"Start again: n{owner}").ClickAsync();
        await Expect(page.Locator("#health")).ToHaveTextAsync("All 3 nodes serve");

        Assert.Equal(200, (await SendAsync(caller, HttpMethod.Put, "/carts/ann/poison")).Status);

        await Expect(page.Locator("#health")).ToContainTextAsync("is Degraded on", new() { Timeout = RetriesMs });
        await Expect(page.Locator("#health")).ToHaveAttributeAsync("data-tone", "warn");
        await Expect(page.Locator("#checks")).ToContainTextAsync("tally");
        await page.KeepPictureAsync("degraded");
        await page.ClickAsync("#checks >> text=Show projections");
        await Expect(page.Locator("#slices >> text=no poison")).ToBeInViewportAsync();

        async Task ShowsPauseAsync()
        {
            await Expect(page.StateOf($"n{owner}")).ToHaveTextAsync("paused");
            output.WriteLine($"the page shows the pause after {clock.Elapsed}");
        }
    });

    [LongFact]
    public Task A_restart_builds_only_for_its_node_and_a_refused_build_says_why() => WithAsync(async up =>
    {
        Assert.Equal(200, (await SendAsync(1, HttpMethod.Put, "/carts/ann/tea")).Status);
        Change("Program.cs", "Try PUT", "Second release");

        await RestartAsync(up, "n2").SucceedsAsync("n2 restarted");

        Assert.StartsWith("Second release", (await SendAsync(2, HttpMethod.Get, "/")).Body, StringComparison.Ordinal);
        await up.CommandAsync("stop", "n3").SucceedsAsync();
        await up.CommandAsync("start", "n3").SucceedsAsync();
        Assert.StartsWith("Try PUT", (await SendAsync(3, HttpMethod.Get, "/")).Body, StringComparison.Ordinal);
        await up.WholeAsync();

        const string Renamed = """[property: System.Text.Json.Serialization.JsonPropertyName("Thing")]""";
        Change("Cart.cs", "ItemAdded(string Item)", $"ItemAdded({Renamed} string Item)");
        await RestartAsync(up, "n1").FailsAsync(3, "lacks the stored Item");

        var log = await File.ReadAllTextAsync(Directory.GetFiles(_folder.File("data"), "n1.log", SearchOption.AllDirectories).Single());
        Assert.Equal(1, Regex.Count(log, "Application started"));
        Assert.Equal(0, await up.EndAsync(Signal.Terminate));
        Assert.Empty(Directory.GetDirectories(Path.Combine(Project, "bin"), "*-up-*", SearchOption.AllDirectories));
    });

    private Task<CommandResult> RestartAsync(RealUp up, string node) =>
        NodeProgram.RunAsync([.. NodeProgram.Built, "restart", node, "--at", up.Urls[0]], _folder.Path, BuildLimit);

    private async Task<(int Status, string Body)> SendAsync(int node, HttpMethod method, string path)
    {
        using var http = new HttpClient();
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_webPort + node - 1}{path}");
        using var answer = await http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private void Change(string file, string from, string to)
    {
        var path = Path.Combine(Project, file);
        var source = File.ReadAllText(path);
        Assert.Contains(from, source, StringComparison.Ordinal);
        File.WriteAllText(path, source.Replace(from, to, StringComparison.Ordinal));
    }

    private async Task WithAsync(Func<RealUp, Task> test)
    {
        await CreateProjectAsync();
        using var up = new RealUp(_folder.Path, _folder.File("data"));
        up.AddOptions("--project", Project, "--web-port", $"{_webPort}");
        try
        {
            await up.StartAsync();
            await up.WholeAsync();
            await test(up);
        }
        catch
        {
            output.WriteLine(up.Log);
            foreach (var log in Directory.GetFiles(_folder.File("data"), "n?.log", SearchOption.AllDirectories))
                output.WriteLine($"{log}:\n{string.Join('\n', File.ReadLines(log).TakeLast(40))}");
            throw;
        }
    }

    // The libraries were built with the tests.
    private async Task CreateProjectAsync()
    {
        Directory.CreateDirectory(Project);
        var template = Path.Combine(SourceTree.Root, "src/Actors.Templates/Application");
        foreach (var file in Directory.GetFiles(template, "*.cs").Append(Path.Combine(template, "appsettings.json")))
            File.Copy(file, Path.Combine(Project, Path.GetFileName(file)));
        TemplateProjection.AddTo(Project, "AppNamespace");
        await File.WriteAllTextAsync(Path.Combine(Project, "Shop.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <PropertyGroup>
                <TargetFramework>{SourceTree.Framework}</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <BuildProjectReferences>false</BuildProjectReferences>
                <RestoreRecursive>false</RestoreRecursive>
                <UseSharedCompilation>false</UseSharedCompilation>
              </PropertyGroup>
              <ItemDefinitionGroup>
                <ProjectReference GlobalPropertiesToRemove="OutputPath" SetConfiguration="Configuration={SourceTree.Configuration}" />
              </ItemDefinitionGroup>
              <ItemGroup>
                <ProjectReference Include="{SourceTree.Root}/src/Actors.Application/Actors.Application.csproj" />
              </ItemGroup>
            </Project>
            """);
        await NodeProgram.RunAsync([NodeProgram.DotNet, "build", Project, "--disable-build-servers"], _folder.Path, BuildLimit)
            .SucceedsAsync();
    }
}
