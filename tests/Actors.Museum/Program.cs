using Actors.Museum;

// The bug museum: puts one known protocol mistake after the other into a copy of the shipped source, and shows that the simulator finds it.
//   dotnet run -c Release --project tests/Actors.Museum -- [--afresh] [--seeds N] [--only NAME]... [--limit SECONDS] [--markdown FILE]
// Exit code 0: every mistake was caught, by a seed that the shipped source passes. 1: not so. 2: bad arguments.
if (args is [SeedSweep.Command, var protocol, var from, var to])
    return SeedSweep.Run(protocol, from, to);
if (Options.Parse(args, out var error) is not { } options)
{
    Console.Error.WriteLine(error);
    return 2;
}

var museum = Path.Combine(Options.Repository(), "tests", "Museum");
var exhibits = Directory.EnumerateFiles(museum, "*.patch").Order(StringComparer.Ordinal).Select(Exhibit.Read).Where(e => options.Only.Count == 0 || options.Only.Contains(e.Name)).ToList();
if (options.Only.FirstOrDefault(name => exhibits.TrueForAll(e => e.Name != name)) is { } unknown)
{
    Console.Error.WriteLine($"--only {unknown}: there is no tests/Museum/{unknown}.patch");
    return 2;
}

var known = options.IsAfresh ? [] : Catalogue.SeedsIn(Path.Combine(museum, "README.md"));
var results = new List<(Exhibit Exhibit, Finding Finding)>();
using var workshop = new Workshop(Options.Repository(), options.Limit);
Console.WriteLine(Catalogue.Head);
foreach (var exhibit in exhibits)
{
    var finding = workshop.Sweep(exhibit, known.TryGetValue(exhibit.Name, out var seed) ? seed : null, options.Seeds);
    if (finding.IsCaught && SeedSweep.Find(exhibit.Protocol, finding.Seed, finding.Seed).Property is { } broken)
        finding = finding with { Problem = $"the source breaks '{broken}' without the patch too" };
    results.Add((exhibit, finding));
    Console.WriteLine(Catalogue.Row(exhibit, finding));
}

if (options.Markdown is { } file)
    File.WriteAllText(file, Catalogue.Page(results));
return results.TrueForAll(result => result.Finding.IsCaught) ? 0 : 1;
