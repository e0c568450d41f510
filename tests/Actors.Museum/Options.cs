using System.Globalization;
using System.Runtime.CompilerServices;

namespace Actors.Museum;

/// <summary>The arguments.</summary>
internal sealed record Options(long Seeds, IReadOnlyList<string> Only, TimeSpan Limit, string? Markdown, bool IsAfresh)
{
    public static Options? Parse(string[] args, out string error)
    {
        var options = new Options(2000, [], TimeSpan.FromMinutes(15), null, args.Contains("--afresh"));
        args = [.. args.Where(argument => argument != "--afresh")];
        for (var i = 0; i < args.Length; i += 2)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seeds" when long.TryParse(value, CultureInfo.InvariantCulture, out var seeds) && seeds > 0:
                    options = options with { Seeds = seeds };
                    break;
                case "--limit" when int.TryParse(value, CultureInfo.InvariantCulture, out var seconds) && seconds > 0:
                    options = options with { Limit = TimeSpan.FromSeconds(seconds) };
                    break;
                case "--only" when value.Length > 0:
                    options = options with { Only = [.. options.Only, value] };
                    break;
                case "--markdown" when value.Length > 0:
                    options = options with { Markdown = value };
                    break;
                default:
                    error = $"{args[i]} {value}: the options are --afresh, --seeds (a number above 0), --only (the name of a patch; may be repeated), --limit (seconds above 0) and --markdown (a file)";
                    return null;
            }
        }

        error = "";
        return options;
    }

    /// <summary>The folder with the source, wherever the program was started.</summary>
    public static string Repository([CallerFilePath] string here = "") => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", ".."));
}
