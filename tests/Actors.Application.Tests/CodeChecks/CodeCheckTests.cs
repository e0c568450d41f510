using System.Collections.Concurrent;
using System.Reflection;
using Actors.Application.Tests.Contracts;
using Actors.Contracts;
using Actors.EntityRuntime;
using Akka.Configuration;
using Microsoft.CodeAnalysis;

namespace Actors.Application.Tests.CodeChecks;

public enum Build { Debug, Release, RuntimeAsync }

/// <summary>Each line of the tables is one class. All of them are compiled together, once for each kind of build.</summary>
[Gate]
public sealed class CodeCheckTests
{
    private const string Common = """
        using System.Collections.Concurrent; using System.Collections.Immutable; using System.Diagnostics; using System.Threading;
        using System.Diagnostics.Metrics; using Microsoft.Extensions.Logging;
        [Name("add")] public record Add(long[] Amounts);
        [Name("added")] public record Added(long Cents, double Price = 0, DateTime At = default);
        [Name("sum")]
        public record Sum(long Cents = 0) { public List<long> All { get; set; } = []; public bool IsOld => DateTime.UtcNow.Year > Cents; }
        public record Trial(long Cents = 0) { public Guid Key { get; init; } = Guid.NewGuid(); }
        public class Line { public Guid Id { get; set; } = Guid.NewGuid(); public long Cents { get; set; } }
        public struct Point { public long X; }
        public interface IAudit { void Note(long cents); long Count(); long Now(); }
        public class Audit : IAudit
        {
            readonly List<long> _lines = [];
            public void Note(long cents) => _lines.Add(cents);
            public long Count() => _lines.Count;
            public long Now() => Environment.TickCount64;
        }
        public class Stamp { public override string ToString() => $"{DateTime.UtcNow.Ticks}"; }
        public interface ITax { long Of(long cents); }
        public class Tax : ITax { public long Of(long cents) => cents; }
        public class DemoTax : ITax { public long Of(long cents) => Random.Shared.Next(); }
        public interface IFee { long Of(); }
        public class Flat : IFee { public long Of() => 1; }
        public class Lucky : IFee { public long Of() => Random.Shared.Next(); }
        public interface IFound { long Of(); }
        public class Plain : IFound { public long Of() => 1; }
        public class Late : IFound { public long Of() => DateTime.Now.Ticks; }
        public static class Program
        {
            public static void Add(IServiceCollection all) =>
                all.AddSingleton<ITax, Tax>().AddSingleton<IFee, Flat>().AddSingleton<IFee>(_ => new Lucky());
        }
        public record Bag(List<long> Items);
        public interface IRule<T> { static abstract long Of(T value); }
        public class Dice : IRule<long> { public static long Of(long value) => Random.Shared.Next(); }
        public class Same : IRule<long> { public static long Of(long value) => value; }
        public abstract record Shape { public abstract long Area(); }
        public record Blob : Shape { public override long Area() => DateTime.Today.Day; }
        public class Tier { public static readonly List<Tier> All = []; public static readonly Tier Gold = new(); Tier() => All.Add(this); }
        public static class Shared
        {
            public static long Count { get; set; }
            [Derived] public static long[] Table;
            public static Point Origin;
            public static Sum Lazy => field ??= new(1);
            public static Added First;
            public static readonly long Started = DateTime.UtcNow.Ticks;
            public static readonly List<Sum> Plans = [new()];
            public static readonly Sum Empty = new();
            public static readonly List<long> Usual = [0];
            public static readonly long[] Rates = [1, 2, 3];
            public static readonly Dictionary<long, List<long>> Seen = new() { [0] = [] };
            public static readonly ImmutableList<long> None = [];
            public static readonly string Text = "text";
            public static readonly Counter<long> Events = new Meter("m").CreateCounter<long>("events");
            public static long Rule<T>(long value) where T : IRule<long> => T.Of(value);
            public static long Deep<T>(long n) => n == 0 ? 0 : Deep<List<T>>(n - 1) + Deep<T[]>(n - 1);
            public static IEnumerable<long> Ticks<T>() { yield return Stopwatch.GetTimestamp(); }
            public static async Task<long> NowAsync() { await Task.Yield(); return DateTimeOffset.Now.Ticks; }
            [TrustedCode] public static long Vouched() => Count = DateTime.UtcNow.Ticks;
            [TrustedCode] public static long VouchedNow => DateTime.UtcNow.Ticks;
        }
        """;

    /// <summary>The body of an <c>Apply</c>, and a part of its refusal.</summary>
    private static readonly (string Code, string? Refusal)[] Applies =
    [
        ("return new(DateTime.UtcNow.Ticks);", ".Apply calls DateTime.UtcNow, so a replay would differ: do that in the handler"),
        ("return new(time.GetUtcNow().Ticks);", "calls TimeProvider.GetUtcNow"),
        ("return new(Guid.CreateVersion7().Version);", "calls Guid.CreateVersion7"),
        ("return new(new Random().Next());", "calls new Random()"),
        ("return new(s.All.Sum(each => each + Random.Shared.Next()));", ".Apply calls Random.Shared"),
        ("long Local() => Guid.NewGuid().Version + e.Cents; return new(Local());", ".Apply calls Guid.NewGuid"),
        ("return new(Shared.Ticks<int>().First());", "Shared.Ticks calls Stopwatch.GetTimestamp"),
        ("return new(Shared.NowAsync().Result);", "Shared.NowAsync calls DateTimeOffset.Now"),
        ("return new(Shared.Rule<Dice>(1));", "Dice.Of calls Random.Shared"),
        ("return new(((Shape)(object)e).Area());", "Blob.Area calls DateTime.Today"),
        ("return new(audit.Now());", "Audit.Now calls Environment.TickCount64"),
        ("return new(Shared.Started);", "the constructor of Shared calls DateTime.UtcNow"),
        ("return new(_created);", "calls DateTime.Now"),
        ("return ((dynamic)this).When((dynamic)e);", ".When calls Guid.NewGuid"),
        ("return s.IsOld ? s : new();", "Sum.IsOld calls DateTime.UtcNow"),
        ("""var now = DateTime.UtcNow; log.LogInformation("{Now}", now); return new(now.Ticks);""", "calls DateTime.UtcNow"),
        ("Shared.Count++; return s;", "changes the static Shared.Count"),
        ("Shared.First ??= e; return s;", "changes the static Shared.First"),
        ("Shared.Origin.X++; return s;", "changes the static Shared.Origin"),
        ("Shared.Rates[0] = 1; return s;", "changes the static Shared.Rates"),
        ("var all = Shared.Seen[0]; all.Add(1); return s;", "changes the static Shared.Seen"),
        ("Shared.Empty.All.Add(1); return s;", "changes the static Shared.Empty"),
        ("Interlocked.Increment(ref Shared.Origin.X); return s;", "changes the static Shared.Origin"),
        ("audit.Note(e.Cents); return s;", "Audit.Note changes the service audit"),
        ("s.All.ForEach(each => queue.Enqueue(each + e.Cents)); return s;", "changes the service queue"),
        ("Shared.Plans.First(x => x.Cents == 0).All.Add(1); return s;", "changes the static Shared.Plans"),
        ("foreach (var plan in Shared.Plans) plan.All.Add(1); return s;", "changes the static Shared.Plans"),
        ("if (Shared.Seen.TryGetValue(0, out var all)) all.Add(1); return s;", "changes the static Shared.Seen"),
        ("if (Shared.Seen.TryGetValue(0, out var all)) s.All.AddRange(all); return s;", null),
        ("if (s.All is []) s.All = Shared.Usual; s.All.Add(1); return s;", "changes the static Shared.Usual (give All a copy of it)"),
        ("if (e.Cents > 0) s.All.Add(1); else return new() { All = Shared.Usual }; return s;", "changes the static Shared.Usual"),
        ("new Bag(Shared.Usual).Items.Clear(); return s;", "changes the static Shared.Usual"),
        ("if (s.All is []) s.All = [.. Shared.Usual]; s.All.Add(1); return s;", null),
        ("return s with { All = e.Cents > 0 ? [.. s.All, 1] : s.All is [] ? Shared.Usual : [] };", null),
        ("if (e.Cents == 0) return s with { All = Shared.Usual }; s.All = [.. s.All]; s.All.Add(1); return s;", null),
        ("if (e.Cents == 0) return Shared.Empty with { All = [] }; s.All.Add(1); return s;", null),
        ("""return new($"at {new Stamp()}".Length);""", "Stamp.ToString calls DateTime.UtcNow"),
        ("""return new(("at " + new Stamp()).Length);""", "Stamp.ToString calls DateTime.UtcNow"),
        ("""return new(string.Format("at {0}", new Stamp()).Length);""", "Stamp.ToString calls DateTime.UtcNow"),
        ("""return new(string.Join(',', new List<Stamp>()).Length);""", "Stamp.ToString calls DateTime.UtcNow"),
        ("""log.LogDebug($"at {new Stamp()}"); return e.Cents > 0 ? new($"{e}".Length) : throw new Exception($"{new Stamp()}");""", null),
        ("return new(((ITax)audit).Of(e.Cents));", null),
        ("return new(((IFee)audit).Of());", "Lucky.Of calls Random.Shared"),
        ("return new(((IFound)audit).Of());", "Late.Of calls DateTime.Now"),
        ("return new(s.All.Shuffle().First());", "calls Enumerable.Shuffle"),
        ("return new(e.ToString().GetHashCode());", "GetHashCode"),
        ("return new(HashCode.Combine(e.Cents));", "calls HashCode.Combine"),
        ("return new(new Line { Cents = 1 }.Cents);", "the constructor of Line calls Guid.NewGuid"),
        ("var line = new Line(); if (e.Cents > 0) line.Id = default; return new(line.Id.Version);", "calls Guid.NewGuid"),
        ("return new(new Line { Cents = e.Cents, Id = Guid.Empty }.Cents);", null),
        ("""return e.Cents > 0 ? s : throw new InvalidOperationException($"bad at {DateTime.UtcNow}");""", null),
        ("var all = Shared.Plans.Where(x => x.Cents > 0).ToList(); all.Add(s); return new(e.Cents.GetHashCode());", null),
        ("return new((long)(decimal)e.Price);", "casts a double or float to decimal, which .NET 11 has changed: RoundedDecimal.Of"),
        ("return new((long)Convert.ToDecimal((float)e.Price));", "RoundedDecimal.Of"),
        ("return new((long)new decimal(e.Price));", "RoundedDecimal.Of"),
        ("return new((long)(RoundedDecimal.Of(e.Price) + (decimal)e.Cents + (decimal)19.99));", null),
        ("return s with { All = [.. from x in s.All let y = x * e.Cents where y > 0 orderby y group x by y into g select g.Key] };", null),
        ("return new(s.All.Select(Math.Abs).Concat(Shared.Rates.Append(1).Reverse()).ToDictionary(x => x).Count);", null),
        ("s.All.Add(1); s.All.Sort(); _own.Add(1); return s;", null),
        ("var all = Shared.Seen[0]; all = [.. all]; all.Add(1); return s;", null),
        ("var all = Shared.Seen[0]; if (e.Cents > 0) all = []; if (e.Cents > 0) all.Add(1); return s;", null),
        ("var copy = Shared.Empty with { }; copy.All = []; var point = Shared.Origin; point.X++; return copy;", null),
        ("return new(Shared.None.Add(1).Count + Shared.Text.Remove(1).Length + Tier.All.IndexOf(Tier.Gold));", null),
        ("return new(new Random(7).Next() + Shared.Rule<Same>(1) + audit.Count() + Shared.Deep<int>(2));", null),
        ("return new((Shared.Table ??= [1])[0] + Shared.Lazy.Cents + Shared.Vouched() + Shared.VouchedNow);", null),
        ("""log.LogInformation("{Cents} at {Now}", e.Cents, DateTime.UtcNow); log.LogDebug($"{DateTime.Now:t}"); return s;""", null),
        ("Shared.Events.Add((long)(DateTime.UtcNow - e.At).TotalSeconds); return s;", null),
        ("var watch = Stopwatch.StartNew(); s.All.Add(1); watch.Stop(); Shared.Events.Add(watch.ElapsedMilliseconds); return s;", null),
        ("var t = Stopwatch.GetTimestamp(); s.All.Add(1); Shared.Events.Add(Stopwatch.GetElapsedTime(t).Ticks); return s;", null),
        ("try { return new(checked(s.Cents + e.Cents)); } catch (OverflowException x) when (x.Message != null) { return s; }", null),
    ];

    /// <summary>The body of an asynchronous handler, and a part of its refusal.</summary>
    private static readonly (string Code, string? Refusal)[] Handlers =
    [
        ("_ = Later(1);", ".HandleAsync does not await the work that calls Record, so it would be lost after the reply"),
        ("var unused = Later(1); await Task.Yield();", "does not await"),
        ("if (add.Amounts.Select(async x => { await Task.Delay(1); Record(new(x)); }).ToList().Count > 0) return;", "does not await"),
        ("add.Amounts.ToList().ForEach(x => Later(x));", "does not await"),
        ("_ = Task.Run(() => Cancel(\"a\"));", "does not await the work that calls Cancel"),
        ("_ = Task.Delay(1).ContinueWith(_ => Record(new(1)));", "does not await"),
        ("_ = new Timer(_ => Record(new(1)), null, 1, 1);", "does not await"),
        ("ThreadPool.QueueUserWorkItem(_ => Record(new(1)));", "does not await"),
        ("add.Amounts.ToList().ForEach(async x => await Later(x));", "calls Record in an async lambda that returns no task"),
        ("Parallel.ForEach(add.Amounts, async x => { await Task.Yield(); Record(new(add.Amounts[0])); });", "in an async lambda"),
        ("await Task.WhenAny(Later(1), Task.Delay(1));", "does not await"),
        ("await Task.Factory.StartNew(async () => await Later(1));", "does not await"),
        ("await Task.Factory.StartNew(() => Later(1)).Unwrap(); await await Task.Factory.StartNew(() => Later(2));", null),
        ("await Later(1).ConfigureAwait(false); await (add.Amounts is [] ? Later(1) : Later(2)); await Soon();", null),
        ("var all = add.Amounts.Select(async x => await Later(x)).ToList(); if (all.Count > 0) await Task.WhenAll(all);", null),
        ("foreach (var task in add.Amounts.Select(Later).ToArray()) await task;", null),
        ("foreach (var task in add.Amounts.Select(x => Later(x)).ToList()) await task;", null),
        ("await foreach (var task in Task.WhenEach(add.Amounts.Select(Later))) await task;", null),
        ("List<Task> all = []; add.Amounts.ToList().ForEach(x => all.Add(Later(x))); await Task.WhenAll(all);", null),
        ("var one = Later(1); var two = Later(2); await Task.WhenAny(one, two); await Task.WhenAll(one, two);", null),
        ("await Task.Run(() => Record(new(1))); Later(1).Wait(); await Later(2).WaitAsync(HandlerCancellation);", null),
        ("await Parallel.ForEachAsync(add.Amounts, async (x, _) => await Later(x));", null),
        ("_ = Task.Delay(1); _ = Shared.NowAsync(); Array.ForEach(add.Amounts, x => Record(new(x)));", null),
        ("Array.ForEach(add.Amounts, async x => await Task.Delay(1)); Vouched();", null),
    ];

    private static readonly ConcurrentDictionary<Build, Assembly> Builds = [];

    public static TheoryData<Build> AllBuilds => [.. Enum.GetValues<Build>()];

    [Theory]
    [MemberData(nameof(AllBuilds))]
    public void An_Apply_that_a_replay_could_not_repeat_is_refused_and_ordinary_code_passes(Build build) =>
        Assert.Empty(Mismatches(build, "Applying", Applies));

    [Theory]
    [MemberData(nameof(AllBuilds))]
    public void Work_that_records_and_is_not_awaited_is_refused_and_awaited_work_passes(Build build) =>
        Assert.Empty(Mismatches(build, "Handling", Handlers));

    [Fact]
    public void The_constructor_of_the_state_counts_unless_Initial_replaces_it()
    {
        Assert.Contains("the constructor of Trial calls Guid.NewGuid", RefusalOf(ClassOf(Build.Release, "OnTrial")));
        Assert.Null(RefusalOf(ClassOf(Build.Release, "WithoutTrial")));
    }

    [Fact]
    public void A_field_by_which_a_handler_passes_a_value_to_Apply_is_refused_and_a_cache_of_both_is_not()
    {
        Assert.Contains("Apply reads the field _rate, which a handler changes", RefusalOf(ClassOf(Build.Release, "Passing")));
        Assert.Null(RefusalOf(ClassOf(Build.Release, "Caching")));
    }

    [Fact]
    public void An_upgrade_that_reads_the_clock_is_refused()
    {
        var app = new ActorsBuilder(isNewApplication: true);

        var refusal = Assert.Throws<ConfigurationException>(() => app.Upgrade<Old, New>(_ => new(DateTime.UtcNow)));

        Assert.Contains("calls DateTime.UtcNow, so each read would differ", refusal.Message);
    }

    [Fact]
    public void A_state_machine_that_makes_an_id_is_refused_with_the_advice_to_run_once()
    {
        const string Line = "lacks RunsOnce: Orders.Apply calls Guid.NewGuid, so the replicas would differ: override RunsOnce with true";
        var app = new ActorsBuilder(isNewApplication: true);

        Assert.Contains(Line, Assert.Throws<ConfigurationException>(() => app.AddGroup<Orders>("orders")).Message);
        Assert.Contains(Line, Assert.Throws<ConfigurationException>(() => app.AddKeyspace<Orders>("orders")).Message);
        Assert.Contains(Line, Assert.Throws<ConfigurationException>(() => app.AddProjection<Orders>("orders")).Message);
        Assert.Contains(Line, Assert.Throws<UnsupportedTypeException>(() => MachineContracts.Of("a", new Chosen(false)).ToList()).Message);
        Assert.NotEmpty(MachineContracts.Of("a", new Chosen(runsOnce: true)));
        app.AddGroup<Chosen>("orders");
    }

    [Fact]
    public void Each_value_in_a_precompiled_library_is_followed_from_where_it_is_made()
    {
        var methods = typeof(Enumerable).Assembly.GetTypes().SelectMany(CodeWalk.MethodsOf).Select(method => new CompiledMethod(method));
        var code = methods.Where(method => method.Body?.ExceptionHandlingClauses.Count == 0).SelectMany(each => each.Instructions).ToList();

        Assert.True(code.Count > 10_000);
        Assert.DoesNotContain(code, each => each.Inputs.Any(makers => makers.Length == 0));
        Assert.DoesNotContain(code, each => each is { Kind: "ret", Inputs.Length: > 1 });
    }

    private static IEnumerable<string> Mismatches(Build build, string prefix, (string Code, string? Refusal)[] rows) =>
        from row in rows.Index()
        let found = RefusalOf(ClassOf(build, $"{prefix}{row.Index}"))
        where row.Item.Refusal is { } expected ? found?.Contains(expected, StringComparison.Ordinal) is not true : found is not null
        select $"{row.Index}: {found}";

    private static string? RefusalOf(Type entity) => Record.Exception(EntityClass.Of(entity).RequireValid)?.Message;

    private static Type ClassOf(Build build, string name) => Builds.GetOrAdd(build, Compile).GetType(name)!;

    private static Assembly Compile(Build build)
    {
        var applying = Applies.Select((row, number) => $$"""
            public class Applying{{number}}(ILogger log, IAudit audit, TimeProvider time, Queue<long> queue) : Entity<Sum>.WithEvents<Added>
            {
                readonly long _created = DateTime.Now.Ticks;
                readonly List<long> _own = [];
                Sum When(Added e) => new(Guid.NewGuid().Version);
                protected override Sum Apply(Sum s, Added e) { {{row.Code}} }
            }
            """);
        var handling = Handlers.Select((row, number) => $$"""
            public class Handling{{number}} : Entity<Sum>.WithEvents<Added>, IHandlesAsync<Add>
            {
                public async Task HandleAsync(Add add) { {{row.Code}} }
                async Task Later(long cents) { await Task.Delay(1); Record(new(cents)); }
                async ValueTask Soon() => await Later(1);
                [TrustedCode] void Vouched() => _ = Later(1);
                protected override Sum Apply(Sum s, Added e) => s;
            }
            """);
        const string Trials = """
            public class OnTrial : Entity<Trial> { protected override Trial Apply(Trial s, object e) => s with { Cents = 1 }; }
            public class Passing : Entity<Sum>.WithEvents<Added>, IHandles<Add>
            {
                long _rate;
                public void Handle(Add add) { _rate = add.Amounts[0]; Record(new(1)); }
                protected override Sum Apply(Sum s, Added e) => new(_rate);
            }
            public class Caching : Entity<Sum>.WithEvents<Added>, IHandles<Add>
            {
                long _calls;
                long[] Rates => field ??= [1];
                public void Handle(Add add) { _calls++; Record(new(Rates[0])); }
                protected override Sum Apply(Sum s, Added e) => new(Rates[0]);
            }
            public class WithoutTrial : OnTrial { protected override Trial Initial => JsonSerializer.Deserialize<Trial>("{}"); }
            """;
        var level = build is Build.Debug ? OptimizationLevel.Debug : OptimizationLevel.Release;
        return CompiledCode.Of(string.Concat([Common, Trials, .. applying, .. handling]), level, runtimeAsync: build is Build.RuntimeAsync);
    }

    [Name("check-old")]
    private sealed record Old;

    [Name("check-new")]
    private sealed record New(DateTime Time);

    private class Orders : Typed.StateMachine<string, Guid>, Persistence.Projections.IProjection<string>
    {
        public string CommandOf(Akka.Persistence.Query.EventEnvelope envelope) => $"{DateTime.UtcNow.Ticks}";

        protected override Guid Apply(string command) => Dictionary<string, Guid>("orders")[command] = Guid.NewGuid();
    }

    private sealed class Chosen(bool runsOnce) : Orders
    {
        protected override bool RunsOnce => runsOnce;
    }
}
