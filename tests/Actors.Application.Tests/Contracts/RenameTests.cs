using System.Collections.Concurrent;
using System.Reflection;
using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Contracts;

/// <summary>Releases of one shop give their entities, groups, keyspaces, projections and topics other names.</summary>
[Gate]
public sealed class RenameTests : IAsyncLifetime, IAsyncDisposable
{
    private const string Shop = """
        [Name("wallet-deposit")] public record Deposit(long Cents) : IRequest<long>;
        [Name("wallet-deposited")] public record Deposited(long Cents);
        [Name("wallet-balance")] public record Balance(long Cents = 0);

        public class Wallet : Entity<Balance>, IHandles<Deposit, long>
        {
            protected override Balance Apply(Balance state, object change) => new(state.Cents + ((Deposited)change).Cents);
            public long Handle(Deposit deposit) { Record(new Deposited(deposit.Cents)); return State.Cents; }
        }

        public class OldPurse : Akka.Persistence.ReceivePersistentActor
        {
            public override string PersistenceId { get; }
            public OldPurse(string id)
            {
                PersistenceId = $"purse-{id}";
                Command<Deposit>(deposit => Persist(new Deposited(deposit.Cents), _ => Sender.Tell(deposit.Cents, Self)));
            }
        }

        public class Sales : StateMachine<int, long>
        {
            protected override bool RunsOnce => true;
            protected override long Apply(int price) => Counter("total").Add(price);
        }

        public class Mails : Actors.Persistence.Projections.AtLeastOnceProjection
        {
            public static int Sent;
            protected override Task HandleAsync(Akka.Persistence.Query.EventEnvelope envelope, System.Threading.CancellationToken stop) =>
                Task.FromResult(System.Threading.Interlocked.Increment(ref Sent));
        }

        public static class Program
        {
            public static void Declare(ActorsBuilder shop) =>
                shop.AddEntity<Wallet>("wallets", shards: 2).AddGroup<Sales>("sales")
                    .AddProjection<Mails>("mails").AddTopic<string>("news");
            public static Task<long> DepositAsync(IServiceProvider all) => all.GetService<Entities<Wallet>>()["ann"].Ask(new Deposit(100));
            public static Task<long> SellAsync(IServiceProvider all) =>
                all.GetService<TypedGroup<int, long>>().SubmitAsync(5, timeout: TimeSpan.FromMinutes(1));
            public static async Task<long> SentAsync(IServiceProvider all)
            {
                await all.GetService<Entities<Wallet>>()["ann"].WaitForProjectionAsync("mails", TimeSpan.FromMinutes(1));
                return Mails.Sent;
            }
        }
        """;

    private static readonly (string Declaration, string Use)[] IndirectNames =
    [
        ("static readonly string Key = NAME;", "Counter(Key).Add(price)"),
        ("static string Key => NAME;", "Counter(Key).Add(price)"),
        ("long Add(int amount, string key) => Counter(key).Add(amount);", "Add(price, NAME)"),
    ];

    private static readonly ConcurrentDictionary<string, Assembly> Releases = [];

    private readonly MixedCluster _cluster = new();

    private static Assembly Renamed => Release("\"wallets\"", "\"accounts\"", "\"sales\"", "\"orders\"", "\"mails\"", "\"receipts\"");

    public Task InitializeAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task New_names_are_refused_until_they_declare_the_former_ones_and_then_have_all_data()
    {
        await UseAsync(Release(), times: 1);

        await RequireRefusedAsync(
            Renamed,
            "the entity 'wallets' is gone, and the new entity 'accounts' does not have its data: if it is renamed, add it with "
            + "formerName: \"wallets\", or give that data up with actors.DeclareRemoved(\"wallets\")",
            "the group 'sales' is gone",
            "the projection 'mails' is gone");

        var declared = Release(
            "\"wallets\"", "\"accounts\", formerName: \"wallets\"", "\"sales\"", "\"orders\", formerName: \"sales\"",
            "<Mails>(\"mails\"", "<Mails>(\"receipts\", formerName: \"mails\"", "Async(\"mails\"", "Async(\"receipts\"",
            "\"total\"", "\"sum\"", "public class Sales", "[FormerName(\"sum\", \"total\")] public class Sales");
        Assert.Equal(1, await UseAsync(declared, times: 2));
    }

    [Fact]
    public async Task A_declared_removal_begins_empty_and_the_rollback_finds_its_data()
    {
        await UseAsync(Release(), times: 1);
        var removed = Release("shop.AddEntity<Wallet>(\"wallets\"", "shop.DeclareRemoved(\"wallets\").AddEntity<Wallet>(\"accounts\"");

        var node = await StartAsync(removed);
        Assert.Equal(100, await CallAsync(node, removed, "DepositAsync"));
        await _cluster.StopAsync(node);

        Assert.Equal(200, await CallAsync(await StartAsync(Release()), Release(), "DepositAsync"));
    }

    [Fact]
    public async Task An_index_with_another_key_needs_another_name()
    {
        await UseAsync(Indexed("by-cents", "IndexKey"), times: 1);

        await RequireRefusedAsync(
            Indexed("by-cents", "IndexKey(Descending = true)"), "the index 'by-cents' has stored rows of (Cents Integer)");

        await UseAsync(Indexed("richest", "IndexKey(Descending = true)"), times: 2);

        static Assembly Indexed(string name, string key) => Release(
            "public class Wallet : Entity<Balance>, IHandles<Deposit, long>\n{",
            $$"""
            [Name("{{name}}")] public record Row([{{key}}] long Cents);
            public class Wallet : Entity<Balance>, IHandles<Deposit, long>, IIndexes<Balance, Row>
            {
                public static void Index(Balance state, System.Collections.Generic.ICollection<Row> rows) => rows.Add(new(state.Cents));
            """);
    }

    [Fact]
    public async Task Another_program_of_the_cluster_may_have_other_names()
    {
        var node = await StartAsync(Release());
        await CallAsync(node, Release(), "DepositAsync");

        var client = await _cluster.StartClientAsync(app => app.AddEntity<Diary>("diaries"));

        await HostParts.Of(client.System).Plan.ContractGate!.Opened.WaitAsync(DiaryApp.Patience);
        await Eventually.TrueAsync("both have names", () => KeptAt(node).Exists(kept => kept.Shape.Contains("diaries: entity")));
    }

    [Fact]
    public async Task An_entity_that_replaces_a_persistent_actor_needs_the_ids_of_that_actor()
    {
        var actor = Release("<Wallet>", "<OldPurse>");
        var node = await StartAsync(actor);
        await CallAsync(node, actor, "DepositAsync");
        await Eventually.TrueAsync("the ids are recorded", () => KeptAt(node).Exists(kept => kept.Shape.Contains("purse-{id}")));
        await _cluster.StopAsync(node);

        await RequireRefusedAsync(WithIds("purse_{id}"), "would begin empty under purse_{id}: give it [PersistenceId(\"purse-{id}\")]");

        var right = WithIds("purse-{id}");
        Assert.Equal(200, await CallAsync(await StartAsync(right), right, "DepositAsync"));
    }

    [Fact]
    public async Task Names_with_data_are_found_although_the_last_release_has_recorded_none()
    {
        await UseAsync(Release(), times: 1, forgetsNewRows: true);

        await RequireRefusedAsync(Renamed, "the group 'sales' is gone", "the entity 'wallets' is gone", "the projection 'mails' is gone");
        await RequireRefusedAsync(WithIds("w-{id}"), "has stored under the persistence ids wallets|{id}");

        await UseAsync(Release(), times: 2);
    }

    [Fact]
    public async Task Without_recorded_names_an_unused_entity_starts_beside_the_data_of_a_removed_one_whose_events_it_does_not_apply()
    {
        const string Coupons = """
            [Name("coupon-used")] public record Used;
            public class Coupon : Entity<Balance>
            {
                protected override Balance Apply(Balance state, object change) => change is Used ? new(1) : state;
            }
            public class OldPurse
            """;
        await UseAsync(Release(), times: 1, forgetsNewRows: true);

        var unused = Release("public class OldPurse", Coupons, "AddEntity<Wallet>(\"wallets\"", "AddEntity<Coupon>(\"coupons\"");

        await RequireAdmittedAsync(unused);
    }

    [Fact]
    public async Task Unrecorded_ids_keep_their_format_although_an_id_also_appears_in_its_suffix()
    {
        const string Others = """.AddTopic<string>("news").AddEntity<Other>("others", shards: 2)""";
        var release = Release(
            "public class Wallet", "[PersistenceId(\"{id}-annual\")] public class Wallet",
            "public class OldPurse", "[PersistenceId(\"a-{id}\")] public class Other : Wallet; public class OldPurse",
            ".AddTopic<string>(\"news\")", Others,
            "return Mails.Sent;", "return await all.GetService<Entities<Other>>()[\"x\"].Ask(new Deposit(1));");
        await UseAsync(release, times: 1, forgetsNewRows: true);

        await RequireAdmittedAsync(release);
    }

    [Fact]
    public void A_file_of_contracts_refuses_each_new_name_for_old_data_and_takes_a_plain_removal()
    {
        var file = Path.GetTempFileName();
        try
        {
            Assert.Null(FailureOf(Release()));
            Assert.Contains("wallets: entity\n    wallets|{id}: ids\n", File.ReadAllText(file), StringComparison.Ordinal);

            Assert.Contains("the topic 'news' is gone", FailureOf(Release("\"news\"", "\"feed\"")));
            Assert.Contains("keep the group, or", FailureOf(Release("AddGroup", "AddKeyspace")));
            Assert.Contains("give it [PersistenceId(\"wallets|{id}\")]", FailureOf(WithIds("w-{id}")));
            Assert.Null(FailureOf(WithIds("wallets|{id}")));
            Assert.Null(FailureOf(Release("\"news\"", "\"news-\" + Environment.ProcessId")));
            Assert.Null(FailureOf(Release(".AddProjection<Mails>(\"mails\")", "")));

            foreach (var (declaration, use) in IndirectNames)
            {
                File.Delete(file);
                Assert.Null(FailureOf(WithCounter(declaration, use, "total")));
                Assert.Contains("the counter 'total' is gone", FailureOf(WithCounter(declaration, use, "sum")));
            }

            File.Delete(file);
            Assert.Null(FailureOf(Release("<Wallet>", "<OldPurse>")));
            Assert.Contains("replaces a persistent actor", FailureOf(Release()));
            Assert.Null(FailureOf(WithIds("purse-{id}")));
        }
        finally
        {
            File.Delete(file);
        }

        string? FailureOf(Assembly release)
        {
            var names = CompiledCode.NamesOf(release.GetType("Sales")!, CompiledCode.DeclarationIn(release));
            return Record.Exception(() => ContractFile.Verify([], names, file, updates: true))?.Message;
        }
    }

    /// <param name="replacements">Pairs of an old text and a new one.</param>
    private static Assembly Release(params string[] replacements) => Releases.GetOrAdd(
        replacements.Chunk(2).Aggregate(Shop, (source, pair) => source.Replace(pair[0], pair[1])), source => CompiledCode.Of(source));

    private static Assembly WithCounter(string declaration, string use, string name) =>
        Release("Counter(\"total\").Add(price);", $"{use}; {declaration}".Replace("NAME", $"\"{name}\"", StringComparison.Ordinal));

    private static Assembly WithIds(string format) => Release("public class Wallet", $"[PersistenceId(\"{format}\")] public class Wallet");

    private static Task<long> CallAsync(DiaryApp app, Assembly release, string method) =>
        release.GetType("Program")!.GetMethod(method)!.CreateDelegate<Func<IServiceProvider, Task<long>>>()(app.Web.Services);

    private static ClusterNode NodeOf(DiaryApp app) => HostParts.Of(app.System).Host.Node;

    private static List<KeptContract> KeptAt(DiaryApp app) => ContractRows.In(NodeOf(app).Metadata);

    private Task<DiaryApp> StartAsync(Assembly release) => _cluster.StartNodeAsync(CompiledCode.DeclarationIn(release));

    /// <summary>Returns how many mails the release has sent.</summary>
    /// <param name="forgetsNewRows">True leaves only the rows that 0.5.0 records.</param>
    private async Task<long> UseAsync(Assembly release, int times, bool forgetsNewRows = false)
    {
        var node = await StartAsync(release);
        Assert.Equal(times * 100, await CallAsync(node, release, "DepositAsync"));
        Assert.Equal(times * 5, await CallAsync(node, release, "SellAsync"));
        var sent = await CallAsync(node, release, "SentAsync");
        await Eventually.TrueAsync("the events are known", () => KeptAt(node).Exists(kept => kept.StoredIn is StoredIn.Events));
        await NodeOf(node).Root!.Table.ChangeAsync(copy =>
            ContractRows.In(copy).Where(kept => forgetsNewRows && kept.Name.Contains('#')).Select(ContractRows.TombstoneOf));
        await _cluster.StopAsync(node);
        return sent;
    }

    private async Task RequireAdmittedAsync(Assembly release)
    {
        var node = await StartAsync(release);
        var opened = HostParts.Of(node.System).Plan.ContractGate!.Opened;
        await Task.WhenAny(opened, Task.Delay(DiaryApp.Patience, node.Web.Lifetime.ApplicationStopping));
        Assert.True(opened.IsCompleted, (await MixedCluster.HealthAsync(node, "contracts")).Description);
    }

    private async Task RequireRefusedAsync(Assembly release, params string[] lines)
    {
        var node = await StartAsync(release);
        await node.LogsAsync(lines[0]);
        var health = await MixedCluster.HealthAsync(node, "contracts");
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.All(lines, line => Assert.Contains(line, health.Description, StringComparison.Ordinal));
        await _cluster.StopAsync(node);
    }
}
