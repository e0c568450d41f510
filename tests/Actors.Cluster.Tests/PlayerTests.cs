using Actors.TestKit;
using Akka.Actor;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>The page that plays a simulated run, in a real browser.</summary>
[Gate]
public sealed class PlayerTests(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task The_player_shows_the_moment_at_which_a_property_breaks_and_follows_a_message()
    {
        Needs.Chromium();
        using var folder = new Scratch();
        var recording = new RunRecording();
        Assert.Throws<SimulationFailedException>(() => Count(recording));
        await using (var file = new StreamWriter(folder.File("run.html")))
            recording.WritePlayer(file, "Three <b>numbers</b>", "no faults");

        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync($"file://{folder.File("run.html")}", output);
        await Expect(page.Locator("#title")).ToHaveTextAsync("Three <b>numbers</b>");
        await Expect(page.Locator("#verdict")).ToContainTextAsync("“below three” does not hold at 0.0");
        await Expect(page.Locator(".violation text")).ToHaveTextAsync("“below three” breaks here");
        Assert.Equal(["n1", "n2"], await page.Locator(".lane text:not(.role)").AllTextContentsAsync());
        await page.FillAsync("#find", "number 2");
        await Expect(page.Locator("#found")).ToHaveTextAsync("1 found");
        await page.PressAsync("#find", "Enter");
        await Expect(page.Locator("#message h2")).ToHaveTextAsync("String from n1 to n2");
        await page.ClickAsync("#back");
        await page.ClickAsync("#whole");
        await page.ClickAsync("#play");
        await Expect(page.Locator("#play")).ToHaveTextAsync("Pause");
    }

    [LongFact]
    public async Task A_piece_of_the_bug_museum_is_shown_as_it_breaks()
    {
        Needs.Chromium();
        SourceTree.NeedsHistory("HEAD");
        using var folder = new Scratch();
        var source = folder.File("source");
        SystemTool.Run("git", "clone", "--quiet", "--no-hardlinks", SourceTree.Root, source);
        var mistake = Museum.Exhibit.Read(Path.Combine(source, "tests/Museum/Mistakes/acknowledge-before-sync.txt"));
        foreach (var (path, text) in Museum.Sources.In(Path.Combine(source, "src")).With(mistake))
            await File.WriteAllTextAsync(path, text);
        SystemTool.Run("dotnet", "build", Path.Combine(source, "src/Actors.Node"), "-c", "Release", "-o", folder.File("out"), "-v", "q", "-nologo", "-nodeReuse:false", "-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false");
        var failing = new NodeBuild(folder.File("out"));
        var simulated = await NodeProgram.RunAsync([.. failing.CommandLine, "simulate", "--seed", "1", "--view", "run.html"], folder.Path);
        output.WriteLine($"{simulated}");
        Assert.Equal(1, simulated.ExitCode);

        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync($"file://{folder.File("run.html")}", output);
        await Expect(page.Locator("#verdict")).ToContainTextAsync("“Durable Acks” does not hold");
        await Expect(page.Locator(".violation text")).ToHaveTextAsync("“Durable Acks” breaks here");
    }

    /// <summary>n1 sends n2 a number every 10 ms, and n2 should see none above two.</summary>
    private static void Count(RunRecording recording)
    {
        using var simulation = new Simulation(1, new SimulationOptions { Recording = recording });
        var last = 0;
        Action<int> read = number => last = number;
        simulation.AddNode("n2", node => node.ActorOf(Props.Create(() => new Reader(read)), "reader"));
        simulation.AddNode("n1", node => node.ActorOf(Props.Create(() => new Counter(node.Remote("n2/reader"))), "counter"));
        simulation.Always("below three", () => last < 3);
        simulation.RunFor(TimeSpan.FromSeconds(1));
    }

    private sealed class Counter(IActorRef reader) : UntypedActor, IWithTimers
    {
        private int _number;

        public ITimerScheduler Timers { get; set; } = null!;

        protected override void PreStart() => Timers.StartPeriodicTimer("next", "next", TimeSpan.FromMilliseconds(10));

        protected override void OnReceive(object message) => reader.Tell($"number {++_number}");
    }

    private sealed class Reader(Action<int> read) : UntypedActor
    {
        protected override void OnReceive(object message) => read(int.Parse(((string)message)[7..], System.Globalization.CultureInfo.InvariantCulture));
    }
}
