using System.Globalization;
using System.Runtime.CompilerServices;

namespace Actors.Museum;

/// <summary>The arguments.</summary>
internal sealed record Options(long Seeds, IReadOnlyList<string> Only, TimeSpan Limit, int Parallel, bool IsAfresh, bool Records)
{
    public string? Protocol { get; private init; }

    public string? Except { get; private init; }

    public static Options? Parse(string[] args, out string error)
    {
        var options = new Options(
            2000, [], TimeSpan.FromMinutes(15), Environment.ProcessorCount, args.Contains("--afresh"), args.Contains("--record"));
        args = [.. args.Where(argument => argument is not ("--afresh" or "--record"))];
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
                case "--protocol" when value.Length > 0:
                    options = options with { Protocol = value };
                    break;
                case "--except" when value.Length > 0:
                    options = options with { Except = value };
                    break;
                case "--parallel" when int.TryParse(value, CultureInfo.InvariantCulture, out var processes) && processes > 0:
                    options = options with { Parallel = processes };
                    break;
                default:
                    error = $"{args[i]} {value}: the options are --afresh, --record, --only (the name of a mistake; may be repeated), "
                        + "--protocol and --except (the name of a protocol), and --seeds, --parallel and --limit (numbers above 0)";
                    return null;
            }
        }

        error = "";
        return options;
    }

    public bool Chooses(Exhibit exhibit)
    {
        var isNamed = Only.Count == 0 || Only.Contains(exhibit.Name);
        var hasProtocol = Protocol is null || exhibit.Protocol == Protocol;
        return isNamed && hasProtocol && exhibit.Protocol != Except;
    }

    /// <summary>The folder with the source, wherever the program was started.</summary>
    public static string Repository([CallerFilePath] string here = "") => Path.GetFullPath("../../..", Path.GetDirectoryName(here)!);
}
