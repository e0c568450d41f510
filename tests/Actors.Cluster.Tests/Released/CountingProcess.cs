using System.Globalization;
using System.Text.RegularExpressions;

namespace Actors.Cluster.Tests;

/// <summary>A process of <see cref="CountingProgram"/>. When it is disposed, the test's output gets the end of its log.</summary>
/// <param name="nodes">Each as <c>n1=127.0.0.1:4051</c>.</param>
internal sealed partial class CountingProcess(string name, IEnumerable<string> nodes, ITestOutputHelper output) : IDisposable
{
    private const int Steps = 5;

    private readonly Scratch _folder = new();
    private LoggedProcess? _process;

    public static IReadOnlyList<string> Current => [.. Program.CommandLine, "counting"];

    public string Log => _process?.Log ?? "";

    /// <summary>Kills the process if it runs, and starts a program.</summary>
    public void Start(IReadOnlyList<string> program, params string[] groups)
    {
        _process?.Dispose();
        _process = new LoggedProcess([.. program, name, string.Join(',', groups), .. nodes], _folder.File("log"), _folder.Path);
        _process.Start();
    }

    /// <summary>Waits for further steps of each counter. A number that comes twice shows that an answered write was lost.</summary>
    public Task ProgressAsync(params string[] counters) => Task.WhenAll(counters.Select(async counter =>
    {
        var goal = StepsOf(counter).Count + Steps;
        await RealCluster.UntilAsync($"{name} counts in {counter}", () => !_process!.IsRunning || StepsOf(counter).Count >= goal);
        Assert.True(_process!.IsRunning, $"{name} has ended");
        var steps = StepsOf(counter);
        Assert.Equal(steps.Distinct().Order(), steps);
    }));

    public void Dispose()
    {
        _process?.Dispose();
        output.WriteLine($"---- {name}, {Step().Count(Log)} steps\n{string.Join('\n', Step().Replace(Log, "").Split('\n').TakeLast(60))}");
        _folder.Dispose();
    }

    private List<int> StepsOf(string counter) =>
    [
        .. Step().Matches(Log).Where(step => step.Groups[2].Value == counter)
            .Select(step => int.Parse(step.Groups[1].Value, CultureInfo.InvariantCulture)),
    ];

    [GeneratedRegex(@"step (\d+) of (\w+)\.\n")]
    private static partial Regex Step();
}
