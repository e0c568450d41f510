using System.Text;
using System.Text.RegularExpressions;
using Actors.Hosting.Platform;
using Akka.Configuration;

namespace Actors.Hosting.Configuration;

/// <summary>Reads the name of a folder as it is written. A new folder in the wrong place would look as if the data were lost.</summary>
internal static partial class FolderName
{
    /// <param name="meaning">What the folder is for, to explain a missing setting.</param>
    /// <param name="isUsed">True for a folder that contains data.</param>
    /// <exception cref="ConfigurationException">The setting is missing, or its folder has no data and is probably not meant.</exception>
    public static string Read(SettingsBlock block, string key, string meaning, Func<string, bool> isUsed)
    {
        var folder = block.Text(key, meaning);
        if (isUsed(folder))
            return folder;
        if (block.CommentBehind(key) is (['/', '/', not (' ' or '\t'), ..] or ['#', not (' ' or '\t' or '#'), ..]) and var comment)
            throw block.Fault(key, $"= {folder}{comment} ends in the comment {comment}: put the name of the folder in double quotes");
        if (OddName(folder) is { } odd)
        {
            var advice = $"write a plain path such as \"data/n1\" or ${{{HomeFolder.Variable}}}\"/data\", or create that folder first";
            throw block.Fault(key, $"would make a folder with the very name {odd}: {advice}");
        }

        if (EarlierSpellings(folder).FirstOrDefault(isUsed) is { } other)
            throw block.Fault(key, $"= {folder} has no data, but {Path.GetFullPath(other)} has: rename that folder to the written name");
        return folder;
    }

    private static string? OddName(string folder) => Odd().Matches(folder.Replace(Path.DirectorySeparatorChar, '/'))
        .FirstOrDefault(name => !Directory.Exists(folder[..(name.Index + name.Length)]))?.Value.ReplaceLineEndings(@"\n");

    /// <summary>Released data folders may have such a name, if the configuration file once had another encoding.</summary>
    private static string[] EarlierSpellings(string folder) => Ascii.IsValid(folder) ? [] :
    [
        Encoding.UTF8.GetString(CodePagesEncodingProvider.Instance.GetEncoding(1252)!.GetBytes(folder)),
        folder.Normalize(NormalizationForm.FormC),
        folder.Normalize(NormalizationForm.FormD),
    ];

    /// <summary>A part of a path with ~, a quote or file: at the start, or with a variable, backslash or invisible character.</summary>
    [GeneratedRegex(@"^[~'""`\p{Pi}\p{Pf}‚„][^/]*|^file:(?=/)|[^/]*(\$[{A-Za-z_]|%[A-Za-z_]\w*%|[\\\p{Cc}\p{Cf}-[\u200C\u200D]])[^/]*")]
    private static partial Regex Odd();
}
