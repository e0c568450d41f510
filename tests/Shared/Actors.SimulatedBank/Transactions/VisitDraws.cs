namespace Actors.SimulatedBank;

/// <summary>Draws requests for a few lists, so that they often meet. The kept cents of each add up to zero.</summary>
public sealed class VisitDraws(Random random)
{
    private const int MaxDepth = 2;

    private int _numbers;

    public static IReadOnlyList<string> Names { get; } = ["f1", "f2", "f3", "f4", "m1", "m2", "m3"];

    public (Visit Root, Manner Manner) Next() => random.Next(12) switch
    {
        0 => (new Visit("auditor", Number: 0, [.. Names.Select(name => new Visit(name, Number: 0, []))]), Manner.Transaction),
        1 or 2 => (new Visit(AnyOf(Names), random.Next(2) == 0 ? ++_numbers : 0, []), Manner.Plain),
        3 => (Balanced(refuses: false), Manner.Timer),
        4 or 5 => (Skewed(), Manner.Transaction),
        _ => (Balanced(refuses: random.Next(10) == 0), Manner.Transaction),
    };

    private string AnyOf(IEnumerable<string> names) => random.GetItems([.. names], 1)[0];

    // Two of these may each read what the other one changes.
    private Visit Skewed()
    {
        var own = AnyOf(Names);
        return new Visit(own, ++_numbers, [new Visit(AnyOf(Names.Except([own])), Number: 0, [])]);
    }

    private Visit Balanced(bool refuses)
    {
        var name = AnyOf(Names);
        var root = new Visit(name, ++_numbers, Below([name], count: random.Next(1, 4)));
        return root with { Cents = -root.Kept().Sum(visit => visit.Cents), Refuses = refuses };
    }

    private Visit[] Below(string[] path, int count) => [.. Enumerable.Range(0, count).Select(_ => Draw(path))];

    private Visit Draw(string[] above)
    {
        var name = AnyOf(Names.Except(above));
        var number = random.Next(4) == 0 ? 0 : ++_numbers;
        var children = above.Length < MaxDepth && random.Next(3) == 0 ? random.Next(1, 3) : 0;
        return new Visit(name, number, Below([.. above, name], children))
        {
            Cents = number == 0 ? 0 : random.Next(-9, 10),
            Refuses = random.Next(6) == 0,
            HasToken = number != 0 && random.Next(8) == 0,
        };
    }
}
