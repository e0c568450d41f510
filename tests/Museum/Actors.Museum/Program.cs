using System.Diagnostics;
using Actors.Museum;

// The bug museum: builds a copy of the source with known mistakes behind switches, and shows that the simulator finds each of them.
// Exit code 0: every mistake was caught, by a seed that passes without it. 1: not so. 2: bad arguments. See tests/Museum/README.md.
if (Options.Parse(args, out var error) is not { } options)
{
    Console.Error.WriteLine(error);
    return 2;
}

var watch = Stopwatch.StartNew();
var museum = Path.Combine(Options.Repository(), "tests", "Museum");
var mistakes = Path.Combine(museum, "Mistakes");
if (options.Only.FirstOrDefault(name => !File.Exists(Path.Combine(mistakes, $"{name}.txt"))) is { } unknown)
{
    Console.Error.WriteLine($"--only {unknown}: there is no tests/Museum/Mistakes/{unknown}.txt");
    return 2;
}

using var workshop = new Workshop(Options.Repository());
List<Exhibit> all;
try
{
    all = Exhibit.In(mistakes);
    if (!all.Exists(options.Chooses))
    {
        Console.Error.WriteLine("the options choose no mistake: tests/Museum/README.md lists the mistakes with their protocols");
        return 2;
    }

    workshop.Build(all);
}
catch (FormatException misfit)
{
    Console.Error.WriteLine(misfit.Message);
    return 1;
}

var built = watch.Elapsed;
var page = Path.Combine(museum, "README.md");
var recorded = Catalogue.FindingsIn(page);
var seeds = options.IsAfresh ? [] : recorded.ToDictionary(each => each.Key, each => each.Value.Seed);
var runners = Enumerable.Range(0, options.Parallel).Select(_ => new Runner(workshop.Program, options.Limit)).ToList();
Console.WriteLine(Catalogue.Head);
var results = await new Search(seeds, options.Seeds, Console.Out).RunAsync(
    all.FindAll(options.Chooses),
    runners.Select(runner => (Func<Job, Task<Finding>>)runner.RunAsync));
runners.ForEach(runner => runner.Dispose());

var caught = results.FindAll(result => result.Finding.IsCaught);
var moved = caught.Count(result => recorded.GetValueOrDefault(result.Exhibit.Name)?.Seed != result.Finding.Seed);
if (options.Records)
{
    caught.ForEach(result => recorded[result.Exhibit.Name] = result.Finding);
    File.WriteAllText(page, Catalogue.Page(File.ReadAllText(page), all, recorded));
}
else if (moved > 0)
{
    Console.WriteLine($"{moved} mistakes were caught by seeds that are not recorded; --record stores them and saves the search");
}

var (ran, processor) = (watch.Elapsed - built, runners.Sum(runner => runner.ProcessorTime.TotalSeconds));
Console.WriteLine($"built in {built.TotalSeconds:F0} s; ran in {ran.TotalSeconds:F0} s, with {processor:F0} s of processor time");
Console.WriteLine($"{caught.Count} mistakes caught, {results.Count - caught.Count} not caught");
return caught.Count == results.Count ? 0 : 1;
