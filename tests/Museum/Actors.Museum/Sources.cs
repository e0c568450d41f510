using System.Text.RegularExpressions;

namespace Actors.Museum;

/// <summary>The C# files in which the old texts of mistakes are searched. Any white space matches any other.</summary>
/// <param name="files">The text of each file, by its path.</param>
internal sealed class Sources(IReadOnlyDictionary<string, string> files)
{
    private readonly Dictionary<string, string> _squeezed =
        files.ToDictionary(file => file.Key, file => string.Join(' ', Words(file.Value)));

    public string this[string path] => files[path];

    /// <summary>Reads the C# files in a folder and below it.</summary>
    public static Sources In(string folder)
        => new(FilesIn(folder).Where(path => Path.GetExtension(path) == ".cs").ToDictionary(path => path, File.ReadAllText));

    /// <summary>All files in a folder and below it, without the output of builds.</summary>
    public static IEnumerable<string> FilesIn(string folder) => Directory.EnumerateFiles(folder)
        .Concat(Directory.EnumerateDirectories(folder).Where(below => Path.GetFileName(below) is not ("bin" or "obj")).SelectMany(FilesIn));

    /// <summary>The files that a mistake changes, with the mistake in them.</summary>
    /// <exception cref="FormatException">An old text does not have exactly one match, or two old texts overlap.</exception>
    public Dictionary<string, string> With(Exhibit exhibit)
    {
        var changed = new Dictionary<string, string>();
        foreach (var file in exhibit.Edits.Select(edit => Find(exhibit, edit)).GroupBy(found => found.Path))
        {
            var (text, next) = (files[file.Key], int.MaxValue);
            foreach (var (_, match, edit) in file.OrderByDescending(found => found.Match.Index))
            {
                if (match.Index + match.Length > next)
                    throw new FormatException($"{exhibit.Name}: the old text '{edit.Old}' overlaps with another one");
                (text, next) = (text.Remove(match.Index, match.Length).Insert(match.Index, edit.New), match.Index);
            }

            changed.Add(file.Key, text);
        }

        return changed;
    }

    private (string Path, Match Match, Edit Edit) Find(Exhibit exhibit, Edit edit)
    {
        var words = Words(edit.Old);
        var (old, pattern) = (string.Join(' ', words), new Regex(string.Join(@"\s+", words.Select(Regex.Escape))));
        var found = _squeezed.Where(file => file.Value.Contains(old, StringComparison.Ordinal))
            .SelectMany(file => pattern.Matches(files[file.Key]).Select(match => (Path: file.Key, match, edit)))
            .ToList();
        if (found is [var only])
            return only;
        var names = string.Concat(found.Select(each => $", in {Path.GetFileName(each.Path)}").Distinct());
        throw new FormatException($"{exhibit.Name}: the old text '{old}' has {found.Count} matches{names}; it needs exactly one");
    }

    private static string[] Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
}
