using Actors.Contracts;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Xunit.Abstractions;

namespace Actors.Application.Tests.Contracts;

/// <summary>Compares the verdict on generated pairs of types with what a <see cref="MeaningOracle"/> sees in their values.</summary>
/// <remarks>A family is a type and its changes. Each of them follows each other one, so few compiled types make many pairs.</remarks>
[Gate]
public sealed class ContractOracleTests(ITestOutputHelper output)
{
    private const int Families = 2;
    private const int Changes = 22;
    private const int Values = 24;

    [Theory, Seeds(1)]
    public void Each_change_that_misreads_a_value_is_refused_and_each_safe_one_starts_and_rolls_back(int seed)
    {
        var random = new Random(seed);
        var types = Enumerable.Range(0, Families).SelectMany(_ => DrawFamily(random)).ToList();
        var sources = types.Select((type, number) => $"namespace R{number} {{ {type.Source} }}\n");
        var compiled = CompiledCode.Of($"using Actors.Application.Tests.Contracts;\n#nullable enable\n{string.Concat(sources)}");
        var shapes = NamedJson.Create(new NamedTypeOptions()).Shapes;
        var oracle = new MeaningOracle(shapes.Options, random);
        var releases =
            from each in types.Index()
            let type = compiled.GetType($"R{each.Index}.T")!
            let contract = new Contract("paid", type, shapes, new ChangeSite(type, "paid"))
            select new Release(each.Index % (Changes + 1), each.Item, contract, oracle.Store(type, Values));

        var results = (
            from family in releases.Chunk(Changes + 1)
            from old in family
            from own in family
            where own != old
            select Judge(old, own, oracle)).ToList();

        output.WriteLine(string.Join(", ", results.CountBy(result => result.Verdict)));
        var faults = results.Select(result => result.Fault).OfType<string>().ToList();
        Assert.True(faults.Count == 0, $"seed {seed}, {faults.Count} faults: {string.Join("\n\n", faults.Take(3))}");
        Assert.Contains(results, result => result.Verdict is "refused and misread");
    }

    private static bool IsSafe(int change) => change % 4 == 1;

    private static List<GeneratedType> DrawFamily(Random random)
    {
        var first = GeneratedType.Draw(random);
        var changed = Enumerable.Range(1, Changes)
            .Select(change => IsSafe(change) ? first.WithSafeChange(random) : first.WithRiskyChange(random));
        return [first, .. changed];
    }

    private static (string Verdict, string? Fault) Judge(Release old, Release own, MeaningOracle oracle)
    {
        var refusal = Contract.WhyMisread([own.Contract], old.Contract.RowsFor("shop"));
        var misread = oracle.WhyMisread(old.Stored, own.Contract.Site.Owner, isRollback: false);
        var hasNewValues = own.Type.Meanings.Except(old.Type.Meanings).Any();
        if (refusal is null && !hasNewValues)
            misread ??= oracle.WhyMisread(own.Stored, old.Contract.Site.Owner, isRollback: true);
        var verdict = $"{(refusal is null ? "starts" : "refused")} and {(misread is null ? "read right" : "misread")}";

        // A new value with the number of a removed one is a rename, for all that a program shows.
        if (own.Type.Values.Count == old.Type.Values.Count && own.Type.Values.ExceptBy(old.Type.Meanings, value => value.Id).Any())
            return ("another meaning", null);
        var about = $"\n{old.Type.Source}\nbecomes\n{own.Type.Source}";
        if (refusal is null && misread is not null)
            return (verdict, $"a misreading type starts ({misread}){about}");
        if (old.Change > 0)
            return (verdict, null);
        var text = own.Contract.TextWithExamples!;
        Assert.Equal(text, SchemaText.Write(SchemaText.Read(text).Single(), withExamples: true));
        Assert.Null(Contract.WhyMisread([old.Contract], [.. old.Contract.RowsFor("shop"), .. own.Contract.RowsFor("shop")]));
        refusal ??= Contract.WhyMisread([own.Contract], [old.Contract.KeptFor("shop")]);
        return (verdict, IsSafe(own.Change) && refusal is not null ? $"a safe change is refused ({refusal}){about}" : null);
    }

    /// <param name="Change">0 for the first type of a family.</param>
    private sealed record Release(int Change, GeneratedType Type, Contract Contract, List<(string Json, List<MeaningOracle.Leaf>)> Stored);
}
