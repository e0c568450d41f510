using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Actors.Tests.Notices;

/// <summary>A package of others whose files are part of the tool.</summary>
/// <param name="Folder">Where NuGet has unpacked it.</param>
/// <param name="Files">All its files, by their paths in <paramref name="Folder"/>.</param>
internal sealed record ShippedPackage(string Name, string Version, string Folder, IReadOnlyList<string> Files)
{
    private static readonly string[] ShippedKinds = ["runtime", "native", "runtimeTargets"];

    /// <summary>The SPDX expression that the package declares. Null when it only has a file or an address.</summary>
    public string? DeclaredLicense => Metadata("license") is { } license && license.Attribute("type")?.Value == "expression"
        ? license.Value
        : null;

    public string Copyright => Metadata("copyright")?.Value ?? $"Copyright {Metadata("authors")?.Value}";

    public bool HasNativeCode => Files.Any(file => file.Contains("/native/", StringComparison.Ordinal));

    /// <summary>Reads what the last restore of a project has chosen.</summary>
    public static List<ShippedPackage> Of(string projectFolder)
    {
        var assets = JsonNode.Parse(File.ReadAllText(Path.Combine(projectFolder, "obj", "project.assets.json")))!;
        var caches = assets["packageFolders"]!.AsObject().Select(cache => cache.Key);
        var packages =
            from target in assets["targets"]!.AsObject()
            from used in target.Value!.AsObject()
            where (string?)used.Value!["type"] == "package" && ShippedKinds.Any(kind => HasFiles(used.Value![kind]))
            let library = assets["libraries"]![used.Key]!
            let folder = caches.Select(cache => Path.Combine(cache, (string)library["path"]!)).First(Directory.Exists)
            let files = library["files"]!.AsArray().GetValues<string>()
            select new ShippedPackage(used.Key.Split('/')[0], used.Key.Split('/')[1], folder, [.. files]);
        return [.. packages.DistinctBy(package => package.Name).OrderBy(package => package.Name, StringComparer.OrdinalIgnoreCase)];
    }

    // NuGet writes _._ for "nothing".
    private static bool HasFiles(JsonNode? files) => files?.AsObject().Any(file => Path.GetFileName(file.Key) != "_._") ?? false;

    private XElement? Metadata(string name) => XDocument.Load(Path.Combine(Folder, $"{Name.ToLowerInvariant()}.nuspec"))
        .Descendants().FirstOrDefault(element => element.Name.LocalName == name);
}
