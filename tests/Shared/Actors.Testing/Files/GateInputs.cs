namespace Actors.Testing;

/// <summary>The gate skips a step while its inputs are unchanged. So a test may read no other file of the checkout.</summary>
internal static class GateInputs
{
    private static readonly string[] Unread =
        Environment.GetEnvironmentVariable("ACTORS_UNREAD_FILES") is { Length: > 0 } list ? File.ReadAllLines(list) : [];

    /// <param name="path">A file or a folder, from the root of the checkout.</param>
    public static void Require(string path) => Require(path, Unread);

    public static void Require(string path, IEnumerable<string> unread)
    {
        var folder = path is "." ? "" : $"{path.TrimEnd('/')}/";
        if (unread.FirstOrDefault(file => file == path || file.StartsWith(folder, StringComparison.Ordinal)) is not { } missed)
            return;

        throw new InvalidOperationException(
            $"the gate would not repeat this test after a change of {missed}: give the test a Part, as in \"Resuming\" of tests/README.md");
    }
}
