using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Actors.Backups;
using Actors.Clustering;
using Actors.Contracts;
using Actors.Hosting;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Contracts;

/// <summary>An old release stores nothing from JSON with a member that a later release has added.</summary>
public sealed class LaterMemberTests : IAsyncLifetime
{
    private const string Shop = """
        using Actors.Persistence.Projections;
        [Name("tipping")] public record Pay(int Sum/*, int Tip = 0*/) : IRequest<long>;
        [Name("tipped")] public record Paid(int Cents/*, int Tip = 0*/);
        [Name("tip-state")] public record OrderState(long Total);
        [Name("orders")] public interface IOrder;
        public record Visit(string Name/*, string Phone = null*/);
        public record Customer(int Visits = 0/*, string Phone = null*/);

        public class Order : Entity<OrderState>, IHandles<Pay, long>
        {
            protected override OrderState Initial => new(0);
            protected override OrderState Apply(OrderState state, object change) =>
                new(state.Total + ((Paid)change).Cents/* + ((Paid)change).Tip*/);
            public long Handle(Pay pay)
            {
                Record(new Paid(pay.Sum/*, pay.Tip*/));
                return State.Total;
            }
        }

        public class Customers : StateMachine<Visit, string>
        {
            protected override bool RunsOnce => true;
            protected override string Apply(Visit visit)
            {
                var all = Dictionary<string, Customer>("customers");
                if (visit.Name == "all")
                    return $"{all.Values.Sum(each => each.Visits)}";
                var known = all.GetValueOrDefault(visit.Name) ?? new Customer();
                return $"{all[visit.Name] = new Customer(known.Visits + 1/*, visit.Phone ?? known.Phone*/)}";
            }
        }

        public class Takings : StateMachine<Paid, long>, IProjection<Order, Paid>
        {
            protected override bool RunsOnce => true;
            public Paid CommandOf(ProjectedEvent change) => change.Event as Paid;
            protected override long Apply(Paid paid) => Counter("all").Add(paid.Cents);
        }

        public static class Program
        {
            public static void Project(ActorsBuilder shop) =>
                shop.AddProjection<Takings>("takings", settings: new() { OnFailure = OnFailure.Skip, Retries = 0 });
            public static async Task<string> TakingsAsync(IServiceProvider all, string id, string added, TimeSpan timeout) =>
                $"{await all.GetService<TypedGroup<Paid, long>>().SubmitAsync(new Paid(0), timeout: timeout)}";
            public static void Declare(ActorsBuilder shop) => shop.AddEntity<Order>("orders", shards: 2).AddGroup<Customers>("customers");
            public static async Task<string> PayAsync(IServiceProvider all, string id, string tip, TimeSpan timeout) =>
                $"{await all.GetService<Entities<IOrder>>()[id].Ask(new Pay(100/*, int.Parse(tip ?? "0")*/), timeout)}";
            public static Task<string> VisitAsync(IServiceProvider all, string name, string phone, TimeSpan timeout) =>
                all.GetService<TypedGroup<Visit, string>>().SubmitAsync(new Visit(name/*, phone*/), timeout: timeout);
        }
        """;

    private const string Kinds = """
        public record Line(int Count/*, bool Active = true*/);
        public class Open { [JsonExtensionData] public Dictionary<string, JsonElement> Rest { get; set; } /*public int New { get; set; }*/ }
        [JsonDerivedType(typeof(Card), "card")/*, JsonDerivedType(typeof(Cash), "cash")*/] public record Payment;
        public record Card(int Number/*, string Bank = "own"*/) : Payment;
        public record Cash : Payment;
        public record Mail(string To/*, int Tries = 3*/) { public string To { get; } = To.Contains('@') ? To : throw new Exception(); }
        public record Root(List<Line> Lines, Dictionary<string, Line> ByName, Payment Payment, Open Open, Mail Mail/*, int? Limit = 10*/)
        {
            /*public int Computed => 1;*/
        }
        """;

    private static readonly ConcurrentDictionary<string, Assembly> Releases = [];
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(3);

    private delegate Task<string> Call(IServiceProvider services, string id, string? added, TimeSpan timeout);

    private MixedCluster Cluster { get; } = new();

    private static Assembly Old => Release(Shop, isNext: false);

    private static Assembly Next => Release(Shop, isNext: true);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    [Theory, Gate]
    [InlineData("""{"Limit":10,"Computed":1,"Lines":[{"Count":1,"Active":true}],"Payment":{"$type":"card","Bank":"own"}}""", null)]
    [InlineData("""{"Open":{"New":1},"Unrecorded":1}""", null)]
    [InlineData("""{"Mail":{"To":"a@b","Tries":3}}""", null)]
    [InlineData("""{"Limit":null}""", "the member Limit")]
    [InlineData("""{"Lines":[{"Active":true},{"Active":false}]}""", "the member Active")]
    [InlineData("""{"ByName":{"a":{"Count":1},"b":{"Active":false}}}""", "the member Active")]
    [InlineData("""{"Payment":{"$type":"card","Bank":"other"}}""", "the member Bank")]
    [InlineData("""{"Payment":{"$type":"cash"}}""", "the subtype cash")]
    public void Only_a_member_of_a_later_contract_counts_and_only_with_another_value_than_its_default(string json, string? part)
    {
        var old = CompiledCode.ContractsOf(Release(Kinds, isNext: false).GetType("Root")!)[0];
        var next = CompiledCode.ContractsOf(Release(Kinds, isNext: true).GetType("Root")!)[0];

        Assert.Equal(part, WhyPartial([old], KeptOf(old), KeptOf(next))?.Split(" has ")[1].Split(',')[0]);
        Assert.Null(WhyPartial([old], KeptOf(next), KeptOf(old)));     // the member was removed
        Assert.Null(WhyPartial([old, next], KeptOf(old), KeptOf(next)));
        Assert.Null(WhyPartial([old], KeptOf(old), KeptOf(next) with { Defaults = null }));

        static KeptContract KeptOf(Contract contract) =>
            contract.KeptFor("shop") with { Defaults = ContractDefaults.Of(contract) };

        string? WhyPartial(Contract[] own, params KeptContract[] recorded)
        {
            var rows = ContractRows.MissingIn(RootCopy.Empty, recorded)
                .Select((row, at) => row with { Version = at + 1, Sequence = at + 1 });
            var copy = RootCopy.Empty.With(RootPage.Of(after: 0, rows, end: recorded.Length));
            return new LaterMembers(own, "shop", () => copy, TimeProvider.System).WhyPartial(old.Type, Encoding.UTF8.GetBytes(json));
        }
    }

    [Fact, Gate]
    public async Task After_a_rollback_only_data_with_the_new_member_waits_until_the_release_returns_or_an_operator_gives_it_up()
    {
        await Cluster.StopAsync(await UseOldAsync());
        var next = await StartAsync(Next);
        Assert.Equal("207", await CallAsync(next, Next, "PayAsync", "ann", "7"));
        Assert.Equal("100", await CallAsync(next, Next, "PayAsync", "bob"));
        await CallAsync(next, Next, "VisitAsync", "ann", "555");
        await CallAsync(next, Next, "VisitAsync", "bob");
        await Cluster.StopAsync(next);

        var back = await StartAsync(Old);
        Assert.Equal("200", await CallAsync(back, Old, "PayAsync", "bob"));
        Assert.Equal("Customer { Visits = 2 }", await CallAsync(back, Old, "VisitAsync", "bob"));
        Assert.Equal("4", await CallAsync(back, Old, "VisitAsync", "all"));
        Assert.Equal(HealthStatus.Healthy, (await MixedCluster.HealthAsync(back, "contracts")).Status);
        await RequireWaitAsync(back, Old, "PayAsync", added: null, "'tipped' has the member Tip");
        await RequireDegradedAsync(back, "'tipped' has the member Tip");
        await RequireWaitAsync(back, Old, "VisitAsync", added: null, "'customers/dictionary/customers/value' has the member Phone");
        await RequireDegradedAsync(back, "has the member Phone");
        await Cluster.StopAsync(back);

        var again = await StartAsync(Next);
        Assert.Equal("307", await CallAsync(again, Next, "PayAsync", "ann"));
        Assert.Equal("Customer { Visits = 3, Phone = 555 }", await CallAsync(again, Next, "VisitAsync", "ann"));
        await Cluster.StopAsync(again);

        var last = await StartAsync(Old);
        await GiveUpAsync(last);
        Assert.Equal("400", await CallAsync(last, Old, "PayAsync", "ann"));
        Assert.Equal("Customer { Visits = 4 }", await CallAsync(last, Old, "VisitAsync", "ann"));
    }

    [Fact, Gate]
    public async Task A_projection_of_an_old_release_neither_takes_nor_skips_an_event_with_the_new_member()
    {
        await Cluster.StopAsync(await UseOldAsync());
        var next = await StartAsync(Next);
        await CallAsync(next, Next, "PayAsync", "ann", "7");
        await Cluster.StopAsync(next);

        var project = Old.GetType("Program")!.GetMethod("Project")!.CreateDelegate<Action<ActorsBuilder>>();
        var back = await Cluster.StartNodeAsync(CompiledCode.DeclarationIn(Old) + project);
        await back.LogsAsync("'tipped' has the member Tip");
        Assert.NotEqual("200", await CallAsync(back, Old, "TakingsAsync", "all"));

        await GiveUpAsync(back);
        await Eventually.TrueAsync("both events count", async () => await CallAsync(back, Old, "TakingsAsync", "all") == "200");
        Assert.Equal(HealthStatus.Healthy, (await MixedCluster.HealthAsync(back, "contracts")).Status);
    }

    [Fact, Gate]
    public async Task In_a_roll_out_an_old_node_takes_the_calls_of_a_new_client_unless_they_fill_the_new_member()
    {
        var node = await UseOldAsync();
        var client = await Cluster.StartClientAsync(CompiledCode.DeclarationIn(Next));

        Assert.Equal("200", await CallAsync(client, Next, "PayAsync", "ann"));
        await RequireWaitAsync(client, Next, "PayAsync", "7", "'tipping' has the member Tip");
        Assert.Equal("300", await CallAsync(node, Old, "PayAsync", "ann"));

        Assert.Equal("Customer { Visits = 2 }", await CallAsync(client, Next, "VisitAsync", "ann"));
        await RequireWaitAsync(client, Next, "VisitAsync", "555", "'customers/command' has the member Phone");
    }

    /// <summary>The next release also has the code in the comments.</summary>
    private static Assembly Release(string source, bool isNext) =>
        Releases.GetOrAdd(isNext ? source.Replace("/*", "").Replace("*/", "") : source, text => CompiledCode.Of(text));

    private static Task<string> CallAsync(
        DiaryApp app, Assembly release, string method, string id, string? added = null, TimeSpan? timeout = null) =>
        release.GetType("Program")!.GetMethod(method)!.CreateDelegate<Call>()(app.Web.Services, id, added, timeout ?? DiaryApp.Patience);

    /// <summary>As <c>actors contracts forget</c> does for the versions of the next release.</summary>
    private static async Task GiveUpAsync(DiaryApp app) =>
        await HostParts.Of(app.System).Host.Node.Root!.Table.ChangeAsync(copy => ContractRows.In(copy)
            .Where(kept => kept.Shape.Split().Intersect(["Tip:", "Phone:"]).Any()).Select(ContractRows.TombstoneOf));

    private static async Task RequireWaitAsync(DiaryApp app, Assembly release, string method, string? added, string reason)
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => CallAsync(app, release, method, "ann", added, Brief));
        Assert.Contains($"{reason}, which only a later release reads", failure.Message, StringComparison.Ordinal);
        Assert.False(failure is OperationFailedException { Outcome: Outcome.Failed }, "a repetition may succeed");
    }

    private static async Task RequireDegradedAsync(DiaryApp app, string reason)
    {
        var health = await MixedCluster.HealthAsync(app, "contracts");
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains(reason, health.Description, StringComparison.Ordinal);
    }

    private Task<DiaryApp> StartAsync(Assembly release) => Cluster.StartNodeAsync(CompiledCode.DeclarationIn(release));

    private async Task<DiaryApp> UseOldAsync()
    {
        var node = await StartAsync(Old);
        Assert.Equal("100", await CallAsync(node, Old, "PayAsync", "ann"));
        await CallAsync(node, Old, "VisitAsync", "ann");
        return node;
    }
}
