using System.Buffers;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Tests.ClusteringTests;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>No call of a keyspace sees the fields that a call for another shard key has set.</summary>
public sealed class FieldIsolationTests
{
    [Theory]
    [InlineData(GroupLevel.IsolatedFields, false, "1")]
    [InlineData(GroupLevel.IsolatedFields, true, "1")]
    [InlineData(GroupLevel.IsolatedFields - 1, true, "1")]
    [InlineData(GroupLevel.IsolatedFields - 1, false, "2")]     // as on the replicas of the last release
    public void A_cached_balance_stays_with_its_customer(int level, bool runsOnce, string bob)
    {
        using var bank = new Customers(() => new Savings(runsOnce), nodes: 3, level);

        bank.Submit("ann", "save");

        Assert.Equal(bob, bank.Submit("bob", "save"));
    }

    [Fact]
    public void A_cache_misleads_no_query_message_or_timer_and_outlives_no_refusal_or_deletion()
    {
        using var bank = new Customers(() => new Savings(runsOnce: false));

        bank.Submit("ann", "save and pass on");
        bank.Cluster.Wait(5);
        Assert.Throws<OperationFailedException>(() => bank.Submit("ann", "save and fail"));

        Assert.Equal(["3", "1", "0"], [bank.Query("ann", "look"), bank.Query("bob", "look"), bank.Query("eve", "look")]);
        bank.Cluster.Await(bank.Keyspace.DeleteAsync("ann"));
        Assert.Equal("1", bank.Submit("ann", "save"));
        Assert.Contains("the field '_balance' could carry data", $"{Assert.Single(bank.Warnings).Message}");
    }

    [Fact]
    public void The_fields_of_a_state_machine_of_bytes_are_isolated_too()
    {
        using var bank = new Customers(() => new Visits());

        Assert.Equal(["1", "1"], [bank.Submit("ann", ""), bank.Submit("bob", "")]);
    }

    [Fact]
    public void A_class_with_services_settings_and_collections_in_its_fields_keeps_its_instance()
    {
        var created = 0;
        List<string> service = [];
        using var bank = new Customers(() => new Configured(service, ++created));
        var atStart = created;

        Assert.Equal(["1", "1", "2"], [bank.Submit("ann", "a"), bank.Submit("bob", "a"), bank.Submit("ann", "a")]);

        Assert.Equal(atStart, created);
        Assert.Empty(bank.Warnings);
    }

    [Fact]
    public void A_change_is_found_at_any_depth_of_a_readonly_field()
    {
        RequireFound(() => new Dictionary<string, int>(), cache => cache["a"] = 1);
        RequireFound(() => new Dictionary<string, int> { ["a"] = 0 }, cache => cache["a"] = 1);
        RequireFound(() => new long[1], cache => cache[0]++);
        RequireFound(() => new long[1_000], cache => cache[999]++);
        RequireFound(() => (1, new[] { new StringBuilder() }), cache => cache.Item2[0].Append('a'));
        RequireFound(() => new Lazy<int>(() => 1), cache => _ = cache.Value);
        RequireFound(() => new ThreadLocal<int>(), cache => cache.Value = 1);
        RequireFound(() => ImmutableList.Create(new List<int>()), cache => cache[0].Add(1));
        RequireFound(ImmutableList.CreateBuilder<int>, cache => cache.Add(1));
        RequireFound(NewCounter, count => count());

        static Func<int> NewCounter()
        {
            var count = 0;
            return () => ++count;
        }

        static void RequireFound<T>(Func<T> create, Action<T> change)
        {
            var owner = new Owner<T>(create());
            var watch = new FieldWatch(owner, new Owner<T>(create()));
            change(owner.Cache);
            Assert.Equal("Cache", watch.FindChanged());
        }
    }

    [Fact]
    public void An_immutable_table_of_any_size_needs_no_new_instance()
    {
        var numbers = Enumerable.Range(0, 10_000);

        Assert.Null(new FieldWatch(Tables(), Tables()).FindChanged());

        Owner<object> Tables() => new((numbers.ToImmutableArray(), numbers.ToFrozenDictionary(n => $"{n}", n => new Owner<int?>(n))));
    }

    [Fact]
    public void A_constructor_that_fails_on_one_replica_is_no_result_of_a_command()
    {
        var created = 0;
        var instances = new MachineInstances(() => ++created > 2 ? throw new ObjectDisposedException("services") : new Visits());
        instances.First.Query([], new MemorySpace(), new ArrayBufferWriter<byte>());

        Assert.Throws<InvariantViolation>(() => instances.For(new MemorySpace()));
    }

    private sealed record Owner<T>(T Cache);

    private sealed class Savings(bool runsOnce) : MessagingStateMachine<string, string>
    {
        private long? _balance;

        protected override bool RunsOnce => runsOnce;

        protected override string Apply(string command)
        {
            _balance ??= Counter("balance").Value;
            if (command is not "look")
                Counter("balance").Value = (++_balance).Value;
            if (command is "save and pass on")
            {
                Send("customers", "bob", "save");
                Send("customers", "eve", "save and fail");
                Schedule("interest", TimeSpan.FromSeconds(1), "save");
            }

            return command is "save and fail" ? throw new CommandRejectedException("no") : $"{_balance}";
        }

        protected override void OnReturned(ReturnedMessage message) => Apply("save");
    }

    private sealed class Configured : StateMachine<string, string>
    {
        private readonly Dictionary<string, int> _prices = Enumerable.Range('a', 50).ToDictionary(code => $"{(char)code}", _ => 1);
        private readonly List<string> _service;
        private readonly Regex _valid;
        private readonly StateCounter _total;

        public Configured(List<string> service, int number)
        {
            _service = service;
            _valid = new Regex($"a|{number}");
            _total = Counter("total");
        }

        protected override string Apply(string command)
        {
            _service.AddRange(_prices.Keys);
            return _valid.IsMatch(command) ? $"{_total.Add(_prices[command])}" : "";
        }
    }

    private sealed class Visits : IStateMachine
    {
        private int _count;

        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) =>
            Query(command, context.State, reply);

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) =>
            reply.Write(JsonCodec.Default.Encode($"{++_count}"));
    }
}
