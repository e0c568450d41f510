using Actors.Application.Tests.Contracts;
using Actors.Contracts;
using Akka.Configuration;
using Microsoft.CodeAnalysis;

namespace Actors.Application.Tests.CodeChecks;

/// <summary>A node does not start if a state machine keeps state in a field, or if a type shows that JSON would lose a part.</summary>
[Gate]
public sealed class StartRefusalTests
{
    /// <summary>The members of a state machine, the body of its Apply, and the field that is refused.</summary>
    private static readonly (string Members, string Apply, string? Field)[] Machines =
    [
        ("int _next;", "return ++_next;", "_next"),
        ("static int _next;", "return ++_next;", "_next"),
        ("int Next { get; set; }", "return ++Next;", "Next"),
        ("int _next; int Draw() => ++_next;", "return Draw();", "_next"),
        ("int _next;", "return System.Threading.Interlocked.Add(ref _next, n);", "_next"),
        ("int _sum;", "new List<int> { n }.ForEach(each => _sum += each + n); return _sum;", "_sum"),
        ("int _sum; IEnumerable<int> All() { yield return ++_sum; }", "return All().Sum();", "_sum"),
        ("readonly HashSet<int> _seen = [];", "return _seen.Add(n) ? 1 : 0;", "_seen"),
        ("Dictionary<int, int> Prices { get; } = [];", "return Prices[n] = 1;", "Prices"),
        ("readonly Tally _tally = new();", "return _tally.Next();", "_tally"),
        ("readonly Tally _tally = new();", "return ++_tally.Last;", "_tally"),
        ("readonly int[] _counts = new int[3];", "return _counts[n]++;", "_counts"),
        ("readonly Dictionary<int, List<int>> _byKey = [];", "var all = _byKey[n]; all.Add(n); return n;", "_byKey"),
        ("readonly Dictionary<int, List<int>> _byKey = [];", "if (_byKey.TryGetValue(n, out var all)) all.Add(n); return n;", "_byKey"),
        ("", "return n > 0 ? ++Ids.Last : Ids.Last;", "Ids.Last"),
        ("", "return Ids.Draw();", "Ids.Last"),
        ("", "return ++Ids.Next;", "Ids.Next"),
        ("", "return System.Threading.Interlocked.Increment(ref Ids.Last);", "Ids.Last"),
        ("", "return Ids.Seen.Add(n) ? 1 : 0;", "Ids.Seen"),
        ("", "Ids.Last++; System.Threading.Interlocked.Increment(ref Ids.Last); Ids.Seen.Add(n); return n;", null),
        ("", "return Ids.Last + Ids.Seen.Count + Ids.Lazy.Peek() + ++Ids.Cached + Ids.Vouched();", null),
        ("readonly Random _dice = new();", "return _dice.Next();", null),
        ("[Derived] int _last;", "return _last = n;", null),
        ("[Derived] List<int> Cache => field ??= [];", "Cache.Add(n); return n;", null),
        ("StateCounter Total => field ??= Counter(\"total\");", "return (int)Total.Add(n);", null),
        ("int _limit; public M() => Set(); void Set() => _limit = 5;", "return _limit.ToString().Length;", null),
        ("public int Limit { get; set; }", "return Limit;", null),
        ("readonly List<int> _primes = [2, 3];", "var all = _primes.ToList(); all.Add(n); return all.Count;", null),
        ("readonly List<int> _primes = [2, 3];", "return _primes.Where(each => each < n).Select(each => each * 2).Sum();", null),
        ("readonly Tally _rules = new();", "return _rules.Peek() + new Tally().Next();", null),
        ("readonly Tally _service; public M() { } public M(Tally service) => _service = service;", "return _service.Next();", null),
        ("static readonly System.Diagnostics.Metrics.Counter<int> Calls = null;", "Calls?.Add(1); return n;", null),
    ];

    /// <summary>The members of a stored class, and the beginning of its refusal.</summary>
    private static readonly (string Members, string? Refusal)[] Values =
    [
        ("public int Id { get; set; } int _hits; public int Hit() => ++_hits;", "V._hits is not written"),
        ("public int Id { get; set; } readonly List<int> _log = []; public void Note() => _log.Add(1);", "V._log is not written"),
        ("readonly int _id; public V() { } public V(int id) => _id = id;", "V would lose its data"),
        ("public HashSet<string> Tags { get; set; } = new(StringComparer.OrdinalIgnoreCase);", "V.Tags is read back without its comparer"),
        ("public HashSet<string> Tags { get; set => field = new(value, StringComparer.OrdinalIgnoreCase); } = [];", null),
        ("public HashSet<string> Tags { get; set; } = new(StringComparer.Ordinal);", null),
        ("public int Id { get; set; } [Derived] int _hits; public int Hit() => ++_hits;", null),
        ("[JsonInclude] int _hits; public int Hit() => ++_hits;", null),
        ("int _count; public int Hits { get => _count; set => _count = value; } public void Hit() => _count++;", null),
        ("public int Id { get; set; } int? _twice; public int Twice => _twice ??= 2 * Id; public void Reset() => _twice = null;", null),
        ("int _sum; public V(int id) => Add(id); public int Id { get; private set; } public void Add(int n) => _sum = Id += n;", null),
    ];

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void A_field_that_a_command_changes_is_refused_by_its_name_unless_it_is_derived(OptimizationLevel level)
    {
        const string Tally = """
            public class Tally { public int Last; public int Next() => ++Last; public int Peek() => Last; }
            public static class Ids
            {
                public static int Last;
                [Derived] public static int Cached;
                public static readonly HashSet<int> Seen = [];
                public static int Next { get; set; }
                public static Tally Lazy => field ??= new();
                public static int Draw() => ++Last;
                [TrustedCode] public static int Vouched() => ++Last;
            }
            """;
        var classes = Machines.Select((each, index) => $$"""
            namespace N{{index}} { public class M : StateMachine<int, int> { {{each.Members}}
                protected override bool RunsOnce => true; protected override int Apply(int n) { {{each.Apply}} } } }
            """);
        var code = CompiledCode.Of(Tally + string.Concat(classes), level);

        Assert.All(Machines.Index(), each =>
        {
            var refusal = RefusalOf(code.GetType($"N{each.Index}.M")!);
            Assert.Equal(each.Item.Field, refusal?.Split("changes the field ")[1].Split(',')[0]);
        });
    }

    [Theory]
    [InlineData(OptimizationLevel.Debug)]
    [InlineData(OptimizationLevel.Release)]
    public void A_stored_type_that_shows_the_loss_of_a_private_field_or_a_comparer_is_refused(OptimizationLevel level)
    {
        var classes = Values.Select((each, index) => $$"""
            namespace N{{index}} { public class V { {{each.Members}} } public class M : StateMachine<int, int> {
                protected override bool RunsOnce => true; protected override int Apply(int n) => List<V>("all").Count; } }
            """);
        var code = CompiledCode.Of(string.Concat(classes), level);

        Assert.All(Values.Index(), each =>
        {
            var refusal = RefusalOf(code.GetType($"N{each.Index}.M")!)?.Split("cannot use V: ")[1];
            Assert.Equal(each.Item.Refusal, refusal?[..(each.Item.Refusal?.Length ?? refusal.Length)]);
        });
    }

    [Fact]
    public async Task A_node_with_a_counter_in_a_field_does_not_start()
    {
        await using var cluster = new MixedCluster();
        var release = CompiledCode.Of("""
            public class Invoices : StateMachine<int, int>
            {
                private int _last;
                protected override bool RunsOnce => true;
                protected override int Apply(int command) => ++_last;
            }
            public static class Program { public static void Declare(ActorsBuilder shop) => shop.AddGroup<Invoices>("invoices"); }
            """);

        var declare = CompiledCode.DeclarationIn(release);
        var refusal = await Assert.ThrowsAnyAsync<ConfigurationException>(() => cluster.StartNodeAsync(declare));

        Assert.Contains("the state machine of 'invoices' changes the field _last", refusal.Message);
    }

    [Fact]
    public async Task A_node_whose_named_type_shows_a_lost_comparer_ends()
    {
        await using var cluster = new MixedCluster();
        var release = CompiledCode.Of("""
            [Name("labelled")] public class Labelled { public HashSet<string> Tags { get; set; } = new(StringComparer.OrdinalIgnoreCase); }
            public class Shelf : Entity<int>, IHandles<Labelled>
            {
                public void Handle(Labelled message) { }
                protected override int Apply(int state, object change) => state;
            }
            public static class Program { public static void Declare(ActorsBuilder shop) => shop.AddEntity<Shelf>("shelves"); }
            """);

        var node = await cluster.StartNodeAsync(CompiledCode.DeclarationIn(release));

        await node.LogsAsync("is refused, and ends: 'labelled' cannot be written: Labelled.Tags is read back without its comparer");
    }

    private static string? RefusalOf(Type machine)
    {
        try
        {
            CompiledCode.ContractsOf(machine);
            return null;
        }
        catch (UnsupportedTypeException e)
        {
            return e.Message;
        }
    }
}
