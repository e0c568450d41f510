using System.Reflection;
using System.Runtime.CompilerServices;
using Actors.Museum;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Actors.Tests.Architecture;

/// <summary>
/// The museum's own parts. A run of the museum takes minutes, but these tests notice at once when a mistake no longer fits.
/// </summary>
public sealed class MuseumTests
{
    private const string Sample = """
        public sealed class Sample
        {
            private const int Base = 100;
            private int _sum;

            public int Result() { Add(1); return Base + Twice; }

            private int Twice => 2 * _sum;

            private void Add(int number) => _sum += number;
        }
        """;

    private static readonly Sources OnlySample = new(new Dictionary<string, string> { ["Sample.cs"] = Sample });

    [Fact, Gate, Trait("Part", "checks")]
    public void Every_mistake_fits_the_source_and_has_a_seed()
    {
        var (sources, exhibits) = (Sources.In(ManualPage.FileOf("src")), Exhibit.In(ManualPage.FileOf("tests/Museum/Mistakes")));

        Assert.All(exhibits, exhibit => Assert.NotEmpty(SwitchedFile.Of(sources, [exhibit])));
        var recorded = Catalogue.FindingsIn(ManualPage.FileOf("tests/Museum/README.md"));
        Assert.Equal(exhibits.Select(exhibit => exhibit.Name), recorded.Keys);
    }

    [Fact, Gate]
    public void Each_switch_turns_on_one_mistake_and_none_is_on_without_a_switch()
    {
        Exhibit[] exhibits =
        [
            Mistake("constant", "= 100", "= 200"),
            Mistake("property", "2 *   _sum", "3 * _sum"),
            Mistake("same property", "2 * _sum;", "Five * _sum; private int Five => 5;"),
            Mistake("block", "Add(1);", ""),
            Mistake("no result", "+= number", "-= number"),
        ];
        var on = new StrongBox<string?>();
        AppContext.SetData(Job.SwitchName, on);
        var type = Compiled(SwitchedFile.Of(OnlySample, exhibits)["Sample.cs"]).GetType("Sample")!;

        var results = exhibits.Select(exhibit => exhibit.Name).Prepend(null).Select(name =>
        {
            on.Value = name;
            return (int)type.GetMethod("Result")!.Invoke(Activator.CreateInstance(type), null)!;
        });

        Assert.Equal([102, 202, 103, 105, 100, 98], results);
    }

    [Theory, Gate]
    [InlineData("_total", "0", "has 0 matches")]
    [InlineData("_sum", "0", "has 3 matches, in Sample.cs")]
    [InlineData("private int Twice", "private long Twice", "only bodies and constants can be switched")]
    [InlineData("Add(1);", "Add(1", "the new text is not C#")]
    public void A_mistake_that_does_not_fit_is_refused_with_the_reason(string old, string wrong, string reason)
    {
        var refusal = Assert.Throws<FormatException>(() => SwitchedFile.Of(OnlySample, [Mistake("misfit", old, wrong)]));

        Assert.StartsWith("misfit: ", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mistake_that_its_seed_no_longer_finds_is_searched_in_other_seeds()
    {
        var (finding, output) = await SearchAsync(job => job is { Mistake: not null, From: <= 9, To: >= 9 } ? 9 : null);

        Assert.Equal(new Finding("Rule", 9), finding);
        Assert.Contains("moved: the recorded seed 5 no longer finds it; searching the seeds 1 to 20", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_seed_that_also_fails_with_all_switches_off_catches_nothing()
        => Assert.False((await SearchAsync(job => job.From)).Finding.IsCaught);

    private static async Task<(Finding Finding, string Output)> SearchAsync(Func<Job, long?> failing)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var results = await new Search(new Dictionary<string, long> { ["moved"] = 5 }, 20, output).RunAsync(
            [Mistake("moved", "a", "b")],
            [job => Task.FromResult(failing(job) is { } seed ? new Finding("Rule", seed) : new Finding(null, job.To))]);
        return (results[0].Finding, output.ToString());
    }

    private static Exhibit Mistake(string name, string old, string wrong)
        => Exhibit.Parse(name, $"Mistake: A sample.\n\n--- old\n{old}\n--- new\n{wrong}\n");

    private static Assembly Compiled(string source)
    {
        using var image = new MemoryStream();
        var result = CSharpCompilation.Create(
            "Sample",
            [CSharpSyntaxTree.ParseText(source, path: "Sample.cs")],
            [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)],
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary)).Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        return Assembly.Load(image.ToArray());
    }
}
