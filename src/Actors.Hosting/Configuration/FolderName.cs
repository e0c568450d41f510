using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Hosting.Configuration.Hocon;
using Actors.Hosting.Platform;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads the name of a folder. Refuses a name that probably means something else than HOCON reads, such as <c>~/data</c>.</summary>
/// <remarks>If a folder with exactly this name already contains data, it is used. An empty folder in its place would look as if the data were lost.</remarks>
internal static partial class FolderName
{
    private const string Quotes = "'\"`‘’‚‛“”„‟‹›«»";

    private static readonly Encoding Windows1252 = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    /// <summary>Reads the folder under <paramref name="key"/>.</summary>
    /// <param name="block">The block that contains the setting.</param>
    /// <param name="key">The setting.</param>
    /// <param name="meaning">What the folder is for, to explain a missing setting.</param>
    /// <param name="isUsed">True for a folder that contains data.</param>
    /// <param name="notes">Gets a line about a folder that is used but may be a mistake.</param>
    /// <exception cref="ConfigurationException">The setting is missing or has two readings. The message names both, and how to write each.</exception>
    public static string Read(SettingsBlock block, string key, string meaning, Func<string, bool> isUsed, ICollection<string> notes)
    {
        var folder = block.Text(key, meaning);
        var comment = block.CommentBehind(key);
        if (Doubt(folder, comment) is { } doubt)
        {
            if (!isUsed(folder))
                throw block.Fault(key, $"= {folder}{comment} has two readings: {doubt}");
            notes.Add(block.Fault(key, $"= {folder}{comment} is read as the folder {Path.GetFullPath(folder)}, because that contains data; it has two readings: {doubt}").Message);
            return folder;
        }

        if (isUsed(folder) || Others(folder).FirstOrDefault(isUsed) is not { } other)
            return folder;
        notes.Add(block.Fault(key, $"= {folder} does not exist, but {Path.GetFullPath(other)} does: the same name in another encoding, with data. That folder is used; rename it while the node is stopped").Message);
        return other;
    }

    /// <summary>How to write each of two possible readings. Null when there is only one. A <c>./</c> before an odd name says that it is meant.</summary>
    private static string? Doubt(string folder, string? comment)
    {
        if (comment is ['/', '/', not (' ' or '\t'), ..] or ['#', not (' ' or '\t' or '#'), ..])
        {
            var whole = comment[0] == '#' ? folder + comment : $"{folder.TrimEnd('/')}/{comment.TrimStart('/')}";
            return $"write {HoconLexer.Quote(whole)} for that folder, or {HoconLexer.Quote(folder)} if {comment} is a comment";
        }

        var names = folder.Split('/');
        for (var i = 0; i < names.Length; i++)
        {
            if (i > 0 && (names[i - 1] == "." || Directory.Exists(string.Join('/', names[..(i + 1)]))))
                continue;       // marked with ./ or existing, so it is meant
            if (((i == 0 ? Start(names[0], folder) : null) ?? Inside(names[i], folder)) is { } meant)
                return $"write {meant}, or {HoconLexer.Quote(string.Join('/', [.. names[..i], ".", .. names[i..]]))} for a folder with exactly that name";
        }

        return null;
    }

    private static string? Start(string name, string folder)
    {
        if (name == "~")
            return $"${{{HomeFolder.Variable}}}{(folder.Length > 1 ? HoconLexer.Quote(folder[1..]) : "")} for the home folder";
        if (name.StartsWith('~'))
            return $"{HoconLexer.Quote("/home/" + folder[1..])} for the home folder of {name[1..]}";
        if (name == "file:")
            return $"{HoconLexer.Quote("/" + folder["file:".Length..].TrimStart('/'))} for that path";
        return name.Length > 0 && Quotes.Contains(name[0]) ? $"{HoconLexer.Quote(string.Concat(folder.Where(c => !Quotes.Contains(c))))} without these quotes" : null;
    }

    private static string? Inside(string name, string folder)
    {
        if (Variable().IsMatch(name))
            return $"{Variable().Replace(HoconLexer.Quote(folder), "\"${${name}}\"").Replace("\"\"", "", StringComparison.Ordinal)} for the value of the variable";
        if (Path.DirectorySeparatorChar == '/' && name.Contains('\\'))
            return $"{HoconLexer.Quote(folder.Replace('\\', '/'))} for nested folders";
        return name.Any(IsInvisible) ? $"{HoconLexer.Quote(string.Concat(folder.Where(c => !IsInvisible(c))))} without its invisible characters (a backslash is written \\\\)" : null;
    }

    private static bool IsInvisible(char c) => char.IsControl(c) || (c is not ('\u200C' or '\u200D') && char.GetUnicodeCategory(c) is UnicodeCategory.Format);

    /// <summary>The same name as it looks when the file had another encoding.</summary>
    private static IEnumerable<string> Others(string folder) => folder.All(char.IsAscii)
        ? []
        : [Encoding.UTF8.GetString(Windows1252.GetBytes(folder)), folder.Normalize(NormalizationForm.FormC), folder.Normalize(NormalizationForm.FormD)];

    [GeneratedRegex(@"\$\{\??(?<name>\w+)\}|\$(?<name>[A-Za-z_]\w*)|%(?<name>[A-Za-z_]\w*)%")]
    private static partial Regex Variable();
}
