using System.Text.RegularExpressions;

namespace Actors.Tests.Notices;

/// <summary>Writes the notices of the tool from its restored packages, without the network.</summary>
/// <remarks>
/// Two folders beside this file add what packages leave out. <c>Licenses</c> has the standard texts, by their SPDX names.
/// <c>Parts/PACKAGE</c> has the notices of other works inside a package, such as the libraries that are linked into RocksDB.
/// </remarks>
internal static partial class ThirdPartyNotices
{
    public const string Folder = "tests/Actors.Node.Tests/Notices";

    private const string Introduction = """
        Third-party notices for the tool 'actors'

        The tool contains the libraries below. Each entry gives the version, the license and the copyright.
        Its numbers lead to the texts after the list. The program file that starts the tool is the application host
        of .NET, Copyright (c) .NET Foundation and Contributors, under the MIT license.
        """;

    // These packages have a license file, but do not declare which license it is.
    private static readonly Dictionary<string, string> UndeclaredLicenses = new() { ["LightningDB"] = "OLDAP-2.8" };

    public static string? LicenseOf(ShippedPackage package) =>
        package.DeclaredLicense ?? UndeclaredLicenses.GetValueOrDefault(package.Name);

    public static string Of(IEnumerable<ShippedPackage> packages)
    {
        List<string> lines = [Introduction];
        List<string> texts = [];
        foreach (var package in packages)
        {
            lines.AddRange(["", $"{package.Name} {package.Version}", $"  License: {LicenseOf(package)}", $"  {package.Copyright}"]);
            foreach (var (title, file) in TextsOf(package))
            {
                var text = string.Join('\n', File.ReadLines(file).Select(line => line.TrimEnd())).Trim('\n');
                if (!texts.Contains(text))
                    texts.Add(text);
                lines.Add($"  [{texts.IndexOf(text) + 1}] {title}");
            }
        }

        var rule = new string('=', 36);
        lines.AddRange(texts.Select((text, i) => $"\n{rule} [{i + 1}] {rule}\n\n{text}"));
        return string.Join('\n', lines) + "\n";
    }

    private static IEnumerable<(string Title, string File)> TextsOf(ShippedPackage package)
    {
        var own = package.Files.Where(file => NoticeFile().IsMatch(file)).DistinctBy(Path.GetFileName).ToList();
        if (!own.Any(file => Path.GetFileName(file).StartsWith("LICEN", StringComparison.OrdinalIgnoreCase)))
            yield return ("License text", ManualPage.FileOf($"{Folder}/Licenses/{LicenseOf(package)}.txt"));
        foreach (var file in own)
            yield return (Path.GetFileName(file), Path.Combine(package.Folder, file));
        foreach (var file in PartsOf(package))
            yield return ($"Contains {Path.GetFileNameWithoutExtension(file)}", file);
    }

    private static string[] PartsOf(ShippedPackage package)
    {
        var folder = ManualPage.FileOf($"{Folder}/Parts/{package.Name}");
        return Directory.Exists(folder) ? [.. Directory.GetFiles(folder).Order(StringComparer.OrdinalIgnoreCase)] : [];
    }

    [GeneratedRegex(@"(?i)(^|/)(licen[cs]e|copying|notices?|third-?party-?notices?)(\.txt|\.md)?$")]
    private static partial Regex NoticeFile();
}
