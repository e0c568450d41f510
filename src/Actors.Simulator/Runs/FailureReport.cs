namespace Actors.Simulator;

/// <summary>The text of a failed seed.</summary>
internal static class FailureReport
{
    private const int ShownLines = 30;
    private const int ShownChars = 240;
    private const string SharedFile = "which all seeds share: give SQLite a relative path, or replace that service with a fake.";

    public static SeedFailedException Of(SeedJob job, SeedResult result, string verdict)
    {
        var numbers = Enumerable.Range(1, result.Faults.Count).Where(number => job.Faults?.Contains(number) ?? true).ToList();
        var chosen = numbers.Count < result.Faults.Count ? $" {Simulate.FaultsVariable}={string.Join(',', numbers.DefaultIfEmpty())}" : "";
        string[] lines =
        [
            $"Seed {result.Seed} {verdict}.",
            result.Failure!,
            .. result.NativeFiles is [] ? (string[])[] : [$"Native code can write {string.Join(", ", result.NativeFiles)}, {SharedFile}"],
            "",
            numbers is [] ? "It needs no drawn fault." : $"It has {numbers.Count} of its {result.Faults.Count} drawn faults:",
            .. numbers.Select(number => $"  {number}. {result.Faults[number - 1]}"),
            .. result.BegunFaults is [] ? (string[])[] : ["By the clock of the log, its faults begin at:", .. result.BegunFaults],
            "",
            $"To repeat it, run this test with {Simulate.SeedVariable}={result.Seed}{chosen}.",
            $"To debug it, add {ChildProgram.DebugVariable}=1, and attach to the process of Actors.Simulator.dll, which waits for that.",
            .. result.Log.Count > 0 ? ["", $"The log of all nodes{Save(result)} ends with:"] : (string[])[],
            .. result.Log.TakeLast(ShownLines).Select(line => line.Length > ShownChars ? $"{line[..ShownChars]}..." : line),
        ];
        return new SeedFailedException(string.Join(Environment.NewLine, lines), result.Seed, result.Log);
    }

    private static string Save(SeedResult result)
    {
        try
        {
            var file = Path.Combine(Directory.CreateTempSubdirectory("actors-simulator-").FullName, $"seed-{result.Seed}.log");
            File.WriteAllLines(file, result.Log);
            return $" is in {file}, and";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
