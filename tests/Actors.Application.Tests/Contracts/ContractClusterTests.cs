using System.Collections.Concurrent;
using System.Reflection;
using Actors.Backups;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Node;
using Actors.Replication;
using Actors.Replication.Operations;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests.Contracts;

/// <summary>Releases of one shop follow each other on nodes with disks and sockets.</summary>
[Gate]
public sealed class ContractClusterTests : IAsyncLifetime
{
    private const string Shop = """
        [Name("pay-order")] public record Pay(int Sum) : IRequest<long>;
        [Name("paid")] public record Paid(int Cents);
        [Name("remind-order")] public record Remind;
        [Name("order-state")] public record OrderState(long Total);
        [Name("orders")] public interface IOrder;
        public record Sale(int Price);

        public class Order : Entity<OrderState>, IHandles<Pay, long>, IHandles<Remind>
        {
            protected override OrderState Initial => new(0);
            protected override OrderState Apply(OrderState state, object change) => new(state.Total + ((Paid)change).Cents);
            public void Handle(Remind message) { }
            public long Handle(Pay pay)
            {
                Record(new Paid(pay.Sum));
                Schedule("remind", TimeSpan.FromDays(1), new Remind());
                return State.Total;
            }
        }

        public class Sales : StateMachine<int, int>
        {
            protected override bool RunsOnce => true;
            protected override int Apply(int price)
            {
                List<Sale>("sales").Add(new Sale(price));
                return List<Sale>("sales").Sum(sale => sale.Price);
            }
        }

        public class Levels : Actors.Replication.IStateMachine
        {
            public byte HighestLevel => 1;
            public void Apply(ReadOnlySpan<byte> c, Actors.Replication.ApplyContext x, System.Buffers.IBufferWriter<byte> r) { }
            public void Query(ReadOnlySpan<byte> q, Actors.Replication.IStateReader s, System.Buffers.IBufferWriter<byte> r) { }
        }

        public class OldOrder : Akka.Persistence.ReceivePersistentActor
        {
            public override string PersistenceId => "orders|old";
            public OldOrder(TaskCompletionSource saved)
            {
                SaveSnapshot(new OrderState(7));
                Command<Akka.Persistence.SaveSnapshotSuccess>(_ => saved.SetResult());
            }
        }

        public static class Program
        {
            public static void Declare(ActorsBuilder shop) =>
                shop.AddEntity<Order>("orders", shards: 2).AddGroup<Sales>("sales").AddGroup<Levels>("levels");
            public static Task<long> PayAsync(IServiceProvider all) => all.GetService<Entities<IOrder>>()["ann"].Ask(new Pay(100));
            public static Task<int> SellAsync(IServiceProvider all) =>
                all.GetService<TypedGroup<int, int>>().SubmitAsync(5, timeout: TimeSpan.FromMinutes(1));
            public static async Task<long> PayConvertedAsync(IServiceProvider all)
            {
                var saved = new TaskCompletionSource();
                all.GetService<Akka.Actor.ActorSystem>().ActorOf(Akka.Actor.Props.Create(typeof(OldOrder), saved));
                await saved.Task.WaitAsync(TimeSpan.FromMinutes(1));
                return await all.GetService<Entities<IOrder>>()["old"].Ask(new Pay(100));
            }
        }
        """;

    private const string RenamedEvent = "Paid lacks the stored Cents, and has the new Amount";

    private static readonly ConcurrentDictionary<string, Assembly> Releases = [];

    private readonly DirectoryInfo _backups = Directory.CreateTempSubdirectory("actors-contracts-");

    private MixedCluster Cluster { get; } = new();

    private static Assembly First => Release();

    private static Assembly Renamed => Release("Cents", "Amount", "HighestLevel => 1", "HighestLevel => 2");

    private BackupRepository Backups => new(new FolderTarget(_backups.FullName));

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Cluster.DisposeAsync();
        _backups.Delete(recursive: true);
    }

    [Fact]
    public async Task A_development_node_refuses_a_renamed_member_leaves_no_contract_and_no_level_and_starts_the_old_code_again()
    {
        var first = await Cluster.StartDevelopmentNodeAsync(Declare(First));
        await UseAsync(first, First, times: 1);
        await Eventually.TrueAsync("the stored names are known", () => KeptAt(first).Count(kept => kept.Shape is "") == 2);
        var kept = KeptAt(first);
        await Cluster.StopAsync(first);

        var refused = await Cluster.StartDevelopmentNodeAsync(Declare(Renamed));
        await RequireRefusedAsync(refused, RenamedEvent);
        await refused.LogsAsync("to begin without the old data, delete ");
        await Cluster.StopAsync(refused);

        var again = await Cluster.StartDevelopmentNodeAsync(Declare(First));
        await UseAsync(again, First, times: 2);
        await Eventually.TrueAsync("all groups serve", async () =>
            (await MixedCluster.HealthAsync(again, "replication")).Status is HealthStatus.Healthy);
        Assert.Equal(kept, KeptAt(again));
    }

    [Fact]
    public async Task A_state_may_change_until_an_entity_cannot_replay()
    {
        var first = await Cluster.StartNodeAsync(Declare(First));
        await UseAsync(first, First, times: 1);
        await Cluster.StopAsync(first);
        var renamed = Release("Total", "Balance");
        var second = await Cluster.StartNodeAsync(Declare(renamed));
        await UseAsync(second, renamed, times: 2);

        await CallAsync<long>(second, renamed, "PayConvertedAsync");
        await Eventually.TrueAsync("the cluster knows", () => KeptAt(second).Exists(kept => kept.StoredIn is StoredIn.Snapshots));
        await Cluster.StopAsync(second);

        await RequireRefusedAsync(await Cluster.StartNodeAsync(Declare(Release("Total", "Rest"))), "OrderState lacks the stored Balance");
    }

    [Fact]
    public async Task A_late_node_a_client_node_and_a_thin_client_are_refused_before_their_first_call_and_the_node_serves_on()
    {
        var node = await Cluster.StartNodeAsync(Declare(First));
        await UseAsync(node, First, times: 1);
        var renamedValue = Release("Price", "Amount");
        var renamedRequest = Release("int Sum", "int Limit", "pay.Sum", "pay.Limit");

        await RefuseAsync(Cluster.StartLateNodeAsync(Declare(renamedValue)), renamedValue, "Sale lacks the stored Price");
        await RefuseAsync(Cluster.StartClientAsync(Declare(Renamed)), Renamed, RenamedEvent);
        await RefuseAsync(Cluster.StartThinClientAsync(app => app.AddNamedTypes(renamedRequest)), renamedRequest, "Pay lacks the stored");

        await UseAsync(node, First, times: 2);
        Assert.Single(node.Cluster.State.Members);
        Assert.Single(HostParts.Of(node.System).Host.Node.Metadata.Nodes);     // a second one would get a vote in the metadata group

        async Task RefuseAsync(Task<DiaryApp> start, Assembly release, string line)
        {
            var app = await start;
            Task[] calls = [CallAsync<long>(app, release, "PayAsync"), CallAsync<int>(app, release, "SellAsync")];
            await RequireRefusedAsync(app, line);
            await Cluster.StopAsync(app);
            Assert.DoesNotContain(calls, call => call.IsCompletedSuccessfully);
        }
    }

    [Fact]
    public async Task A_thin_client_compares_its_contracts_also_with_a_certificate_for_calls_only()
    {
        var set = new DevelopmentCertificates(Path.Combine(Cluster.Folder, "certs"));
        set.Create([("n0", [])], TimeSpan.FromDays(99));
        var web = set.CreateCallsOnly("web", TimeSpan.FromDays(99));
        Cluster.MoreSettings = [$"Actors:Tls:Folder={set.Folder}"];
        await UseAsync(await Cluster.StartNodeAsync(Declare(First)), First, times: 1);
        Cluster.MoreSettings = [$"Actors:Tls:Folder={web}"];

        var thin = await Cluster.StartThinClientAsync(app => app.AddNamedTypes(Renamed));

        await RequireRefusedAsync(thin, RenamedEvent);
    }

    [Fact]
    public async Task Without_a_quorum_a_known_release_is_admitted_and_a_new_one_waits_and_says_that_it_has_its_data()
    {
        var ports = Ports.Free(2);
        var both = await Task.WhenAll(StartAsync(First, node: 0), StartAsync(First, node: 1));
        await UseAsync(both[0], First, times: 1);
        await UseAsync(both[1], First, times: 2);
        await Task.WhenAll(both.Select(Cluster.StopAsync).ToList());

        var known = await StartAsync(First, node: 0);
        await HostParts.Of(known.System).Plan.ContractGate!.Opened.WaitAsync(DiaryApp.Patience);
        await Cluster.StopAsync(known);
        var extended = Release("int Cents", "int Cents, int Tip = 0");
        var waiting = await StartAsync(extended, node: 0);

        await Eventually.TrueAsync("the replica says why it waits", async () =>
            (await waiting.System.GetReplication().StatusAsync(TimeSpan.FromMilliseconds(200)))
                .Any(replica => replica is { Group.Value: "sales", Fault: ContractGate.WhyClosed }));
        Assert.Equal(HealthStatus.Unhealthy, (await MixedCluster.HealthAsync(waiting, "replication")).Status);
        await StartAsync(First, node: 1);
        await UseAsync(waiting, extended, times: 3);

        Task<DiaryApp> StartAsync(Assembly release, int node) => Cluster.StartNodeAsync(Declare(release), node, ports);
    }

    [Fact]
    public async Task A_client_node_records_its_contracts_and_a_running_thin_client_that_does_not_fit_them_ends()
    {
        var node = await Cluster.StartNodeAsync(app => app.AddEntity<Diary>("diaries"));
        var thin = await Cluster.StartThinClientAsync(app => app.AddNamedTypes(Renamed));
        await Eventually.TrueAsync("the thin client has compared", async () =>
            (await MixedCluster.HealthAsync(thin, "contracts")).Status is HealthStatus.Healthy);
        Assert.DoesNotContain(KeptAt(node), contract => contract.Name is "paid");

        await Cluster.StartClientAsync(app => app.AddNamedTypes(First));

        await RequireRefusedAsync(thin, RenamedEvent);
    }

    [Fact]
    public async Task A_release_without_the_type_of_a_stored_name_is_degraded_and_serves()
    {
        var first = await Cluster.StartNodeAsync(Declare(First));
        await UseAsync(first, First, times: 1);
        await Eventually.TrueAsync("the stored names are known", () => KeptAt(first).Count(kept => kept.Shape is "") == 2);
        await Cluster.StopAsync(first);

        var release = Release("\"paid\"", "\"paid-2\"", "\"remind-order\")]", "\"remind-2\")]");
        var second = await Cluster.StartNodeAsync(Declare(release));

        Assert.Equal(10, await CallAsync<int>(second, release, "SellAsync"));
        var health = await MixedCluster.HealthAsync(second, "contracts");
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Contains("'paid' (events)", health.Description, StringComparison.Ordinal);
        Assert.Contains("'remind-order' (waiting messages)", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Events_from_before_the_first_contract_cause_one_warning_after_a_rename()
    {
        var first = await Cluster.StartNodeAsync(Declare(First));
        await UseAsync(first, First, times: 1);
        await UseAsync(first, First, times: 2);
        await HostParts.Of(first.System).Host.Node.Root!.Table.ChangeAsync(copy => ContractRows.In(copy).Select(ContractRows.TombstoneOf));
        await Cluster.StopAsync(first);

        var second = await Cluster.StartNodeAsync(Declare(Renamed));
        await CallAsync<long>(second, Renamed, "PayAsync");

        const string warning = "the stored JSON of 'paid' has Cents, which Paid ignores, and lacks Amount";
        await second.LogsAsync(warning);
        Assert.Single(second.Log, line => line.Text.Contains(warning, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_restored_cluster_compares_before_it_records_and_a_running_one_refuses_a_backup_that_it_would_misread()
    {
        var second = Release("HighestLevel => 1", "HighestLevel => 2");
        var first = await Cluster.StartNodeAsync(Declare(second));
        await UseAsync(first, second, times: 1);
        await first.System.GetClusterAdmin().BackupAsync(Backups, new BackupOptions());
        await Cluster.StopAsync(first);

        var refused = await Cluster.StartEmptyNodeAsync(Restoring(Renamed));
        await RequireRefusedAsync(refused, RenamedEvent);
        await Cluster.StopAsync(refused);
        var restored = await Cluster.StartEmptyNodeAsync(Restoring(second));
        await Eventually.TrueAsync("the restore is done", async () =>
            (await MixedCluster.HealthAsync(restored, "replication")).Status is HealthStatus.Healthy);
        await UseAsync(restored, second, times: 2);
        var late = await Cluster.StartLateNodeAsync(Restoring(Renamed));
        await RequireRefusedAsync(late, RenamedEvent);
        await Cluster.StopAsync(late);
        Assert.Single(HostParts.Of(restored.System).Host.Node.Metadata.Nodes);
        await Cluster.StopAsync(restored);

        var other = await Cluster.StartDevelopmentNodeAsync(Declare(Renamed));
        await CallAsync<int>(other, Renamed, "SellAsync");
        var options = new RestoreOptions { Selection = new(BackupScope.Journal, "persistence"), Cluster = "diary" };
        var admin = other.System.GetClusterAdmin();
        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => admin.RestoreAsync(Backups, options));
        Assert.Contains(RenamedEvent, failure.Message, StringComparison.Ordinal);

        Action<ActorsBuilder> Restoring(Assembly release) =>
            app => Declare(release)(app.ConfigureNode(node => node.RestoreFrom = _backups.FullName));
    }

    [Fact]
    public async Task A_restore_that_is_refused_for_existing_data_leaves_no_contract_behind()
    {
        var extended = Release("public record Sale", "[Name(\"extra\")] public record Extra(int Number); public record Sale");
        var first = await Cluster.StartNodeAsync(Declare(extended));
        await UseAsync(first, extended, times: 1);
        await first.System.GetClusterAdmin().BackupAsync(Backups, new BackupOptions());
        await Cluster.StopAsync(first);
        var plain = Release("HighestLevel => 1", "HighestLevel => 2");
        var other = await Cluster.StartEmptyNodeAsync(Declare(plain));
        await UseAsync(other, plain, times: 1);
        var options = new RestoreOptions { Selection = new(BackupScope.Journal, "persistence"), Cluster = "diary" };

        await Assert.ThrowsAsync<OperationFailedException>(() => other.System.GetClusterAdmin().RestoreAsync(Backups, options));

        Assert.DoesNotContain(KeptAt(other), kept => kept.Name is "extra");
    }

    [Fact]
    public async Task More_contracts_than_fit_a_command_reach_a_late_node_and_a_thin_client()
    {
        var members = string.Join(", ", Enumerable.Range(0, 12).Select(number => $"int Member{number}"));
        var values = string.Join(", ", Enumerable.Range(0, 3_400).Select(number => $"Value{number}"));
        var types = Enumerable.Range(0, 400).Select(number => $"[Name(\"n{number}\")] public record N{number}({members});");
        var added = $"{string.Concat(types)} [Name(\"large\")] public enum L {{ {values} }}";
        var large = Release("public record Sale", $"{added} public record Sale");

        var node = await Cluster.StartNodeAsync(Declare(large));
        await UseAsync(node, large, times: 1);
        await UseAsync(await Cluster.StartLateNodeAsync(Declare(large)), large, times: 2);
        var thin = await Cluster.StartThinClientAsync(app => app.AddNamedTypes(large));

        Assert.Equal(300, await CallAsync<long>(thin, large, "PayAsync"));
        Assert.InRange(KeptAt(thin).Single(kept => kept.Name is "large").Shape.Length, 55_000, 64 << 10);
        Assert.True(KeptAt(thin).Sum(kept => kept.Shape.Length) > 2 * GroupSettings.MaxCommandBytesLimit, "the contracts fit one command");
    }

    /// <param name="replacements">Pairs of an old text and a new one.</param>
    private static Assembly Release(params string[] replacements) =>
        Releases.GetOrAdd(
            replacements.Chunk(2).Aggregate(Shop, (source, pair) => source.Replace(pair[0], pair[1])), source => CompiledCode.Of(source));

    private static Action<ActorsBuilder> Declare(Assembly release) => CompiledCode.DeclarationIn(release);

    private static async Task<T> CallAsync<T>(DiaryApp app, Assembly release, string method) =>
        await release.GetType("Program")!.GetMethod(method)!.CreateDelegate<Func<IServiceProvider, Task<T>>>()(app.Web.Services);

    private static async Task UseAsync(DiaryApp app, Assembly release, int times)
    {
        Assert.Equal(times * 100, await CallAsync<long>(app, release, "PayAsync"));
        Assert.Equal(times * 5, await CallAsync<int>(app, release, "SellAsync"));
    }

    private static List<KeptContract> KeptAt(DiaryApp app) => ContractRows.In(HostParts.Of(app.System).Host.Node.Metadata);

    private static async Task RequireRefusedAsync(DiaryApp app, string line)
    {
        await app.LogsAsync(line);
        await Eventually.TrueAsync("the host stops", () => app.Get<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        Assert.Equal(HealthStatus.Unhealthy, (await MixedCluster.HealthAsync(app, "contracts")).Status);
    }
}
