namespace Actors.Museum;

/// <summary>A piece of the source, and the text that a mistake puts in its place.</summary>
internal sealed record Edit(string Old, string New);

/// <summary>One known mistake.</summary>
/// <param name="Name">The file's name without its ending.</param>
/// <param name="Mistake">What is wrong.</param>
/// <param name="SeenIn">The public system and issue. Empty when no system is known to have had the mistake.</param>
/// <param name="Protocol">The protocol to simulate.</param>
/// <param name="Edits">The changes that put the mistake into the source.</param>
internal sealed record Exhibit(string Name, string Mistake, string SeenIn, string Protocol, IReadOnlyList<Edit> Edits)
{
    /// <summary>The scenario of the swarm <c>application</c> that shows the mistake. Null when any may.</summary>
    public string? Scenario { get; init; }

    /// <summary>All mistakes in a folder, sorted by name.</summary>
    public static List<Exhibit> In(string folder)
        => [.. Directory.EnumerateFiles(folder, "*.txt").Order(StringComparer.Ordinal).Select(Read)];

    /// <inheritdoc cref="Parse"/>
    public static Exhibit Read(string path) => Parse(Path.GetFileNameWithoutExtension(path), File.ReadAllText(path));

    /// <summary>Reads lines <c>Field: text</c>, and then the edits. Further lines of a field are indented.</summary>
    /// <exception cref="FormatException">The field <c>Mistake</c> or a part of an edit is missing.</exception>
    public static Exhibit Parse(string name, string text)
    {
        var parts = text.Split("\n--- old\n");
        var fields = new Dictionary<string, string>();
        var last = "";
        foreach (var line in parts[0].Split('\n'))
        {
            var colon = line.IndexOf(": ", StringComparison.Ordinal);
            if (line.StartsWith(' ') && last.Length > 0)
                fields[last] += " " + line.Trim();
            else if (colon > 0)
                fields[last = line[..colon]] = line[(colon + 2)..].Trim();
        }

        if (!fields.TryGetValue("Mistake", out var mistake) || parts.Length == 1)
            throw new FormatException($"{name}: a mistake needs a line 'Mistake: ' and a line '--- old'");
        var (seenIn, protocol) = (fields.GetValueOrDefault("Seen in", ""), fields.GetValueOrDefault("Protocol", "primary-backup"));
        return new Exhibit(name, mistake, seenIn, protocol, [.. parts.Skip(1).Select(EditOf)])
        {
            Scenario = fields.GetValueOrDefault("Scenario"),
        };

        Edit EditOf(string part) => part.Split("\n--- new") is [var old, var wrong] && !string.IsNullOrWhiteSpace(old)
            ? new Edit(old.Trim(), wrong.Trim())
            : throw new FormatException($"{name}: each '--- old' needs a text and then one line '--- new'");
    }
}
