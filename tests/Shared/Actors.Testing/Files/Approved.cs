namespace Actors.Testing;

/// <summary>Compares with approved text files. Programs, configurations and data outside this repository rely on their content, so nobody should change them by accident.</summary>
internal static class Approved
{
    /// <summary>Compares with the approved file. If they differ, the received text is stored next to it.</summary>
    /// <param name="name">The file's name without its extension.</param>
    /// <param name="received">The present text.</param>
    /// <param name="promise">Why no line may be removed.</param>
    public static void Require(string name, IEnumerable<string> received, string promise)
    {
        var (approvedFile, receivedFile) = (FileOf(name, "approved"), FileOf(name, "received"));
        string[] approvedLines = File.Exists(approvedFile) ? File.ReadAllLines(approvedFile) : [];
        string[] receivedLines = [.. received];
        if (approvedLines.SequenceEqual(receivedLines))
        {
            File.Delete(receivedFile);
            return;
        }

        File.WriteAllLines(receivedFile, receivedLines);
        var approve = $"mv {receivedFile} {approvedFile}";
        var gone = Without(approvedLines, receivedLines);
        Assert.Fail(gone.Count > 0
            ? $"{name}: gone or changed are\n  {string.Join("\n  ", gone)}\n{promise} If that holds: {approve}"
            : $"{name}: new are\n  {string.Join("\n  ", Without(receivedLines, approvedLines))}\nThe next release promises to keep them. If they are meant so: {approve}");
    }

    // A line may stand there several times, as a closing brace does.
    private static List<string> Without(string[] lines, string[] others)
    {
        var left = others.CountBy(line => line).ToDictionary();
        return [.. lines.Where(line => (left[line] = left.GetValueOrDefault(line) - 1) < 0)];
    }

    private static string FileOf(string name, string kind) => ManualPage.FileOf($"tests/Actors.Tests/Api/{name}.{kind}.txt");
}
