using System.Collections.ObjectModel;
using System.Text.Json;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using CsCheck;
using static Actors.Testing.SimulatedNodes;

namespace Actors.Tests.TypedTests;

/// <summary>Domain classes in a typed state machine keep their data, or are refused.</summary>
public sealed class PrivateSetterTests
{
    private static readonly IValueCodec Codec = LosslessJson.For(null);

    // Task.Run leaves the test's synchronization context, so that tasks continue on the simulation's thread.
    [Theory]
    [InlineData(Protocol.PrimaryBackup)]
    [InlineData(Protocol.Chain)]
    public Task Deposits_add_up_from_the_first_command_of_a_new_group(Protocol protocol) => Task.Run(() =>
    {
        using var nodes = new SimulatedNodes(seed: 1, protocol, _ => new Bank());
        var bank = new TypedGroup<long, Account>(nodes.Client(Names[0]));

        nodes.Await(bank.SubmitAsync(100));
        Assert.Equal("105: 100 5", $"{nodes.Await(bank.SubmitAsync(5))}");
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(1));
        Assert.All(Names, node => Assert.Equal(
            "105: 100 5", $"{nodes.Await(new TypedGroup<long, Account>(nodes.Client(node)).QueryAsync(0, ReadMode.Stale))}"));
    });

    [Fact]
    public async Task Below_the_level_an_entry_has_the_same_result_as_in_an_older_program()
    {
        var bank = new TypedGroup<long, Account>(new AppliedGroup(new Bank()));

        await bank.SubmitAsync(100);

        Assert.Equal("5: 5", $"{await bank.SubmitAsync(5)}");
    }

    [Fact]
    public void A_value_has_the_bytes_of_the_plain_codec_and_is_read_whole() => Gen.Long[-1000, 1000].List[0, 9].Sample(amounts =>
    {
        var account = new Account();
        amounts.ForEach(account.Deposit);
        var branch = new Branch(7, account);

        var bytes = Codec.Encode(branch);

        Assert.Equal(JsonCodec.Default.Encode(branch), bytes);
        Assert.Equal($"{branch}", $"{Codec.Decode<Branch>(bytes)}");
    });

    [Fact]
    public void A_codec_with_its_own_options_keeps_the_data_too()
    {
        var codec = LosslessJson.For(new JsonCodec(new JsonSerializerOptions(JsonSerializerDefaults.Web)));

        Assert.Equal("3: 1 2", $"{codec.Decode<Account>("""{"balance":3,"history":[1,2]}"""u8)}");
    }

    [Fact]
    public Task A_property_that_cannot_be_set_is_refused_by_name_and_nothing_changes() => Task.Run(() =>
    {
        using var nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new Vault());
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));
        var vault = new TypedGroup<long, int>(nodes.Client(Names[0]));

        var refusal = Assert.Throws<OperationFailedException>(() => nodes.Await(vault.SubmitAsync(100)));

        Assert.Contains("not applied: Safe.Content would lose its data in JSON", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(0, nodes.Await(vault.QueryAsync(0)));
    });

    [Fact]
    public async Task A_command_that_would_lose_data_is_not_sent()
    {
        var group = new AppliedGroup(new Bank());

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<Safe, int>(group).SubmitAsync(Safe.With(1)));

        Assert.True(refusal.NotApplied);
        Assert.Contains("Safe.Content", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(group.Commands);
    }

    [Fact]
    public void A_view_that_JSON_cannot_create_is_computed_again()
    {
        var read = Codec.Decode<Order>(Codec.Encode(new Order([1, 2])));

        Assert.Equal([1, 2], read.View);
        Assert.Equal([1, 2], read.Set.Order());
    }

    [Fact]
    public void A_property_that_changes_by_itself_is_no_loss() =>
        Assert.Equal(7, Codec.Decode<Visit>(Codec.Encode(new Visit(7))).Number);

    [Fact]
    public void A_lost_list_is_refused_also_when_its_items_change_by_themselves()
    {
        var refusal = Assert.Throws<CommandRejectedException>(() => Codec.Encode(Diary.With(new Visit(7))));

        Assert.Contains("Diary.Visits would lose its data", refusal.Message, StringComparison.Ordinal);
    }

    private sealed class Diary
    {
        private Visit[] _visits = [];

        public IReadOnlyList<Visit> Visits => _visits;

        public static Diary With(Visit visit) => new() { _visits = [visit] };
    }

    private sealed record Order(List<int> Items)
    {
        public ReadOnlyCollection<int> View { get; } = Items.AsReadOnly();

        public IReadOnlySet<int> Set { get; } = Items.ToHashSet();
    }

    private sealed record Visit(int Number)
    {
        private static long Clock;

        public long Age => Number + Interlocked.Increment(ref Clock);
    }

    private abstract class Entity
    {
        public long Balance { get; private set; }

        protected void Add(long amount) => Balance += amount;
    }

    private sealed class Account : Entity
    {
        public List<long> History { get; } = [];

        public bool IsOverdrawn => Balance < 0;

        public void Deposit(long amount)
        {
            Add(amount);
            History.Add(amount);
        }

        public override string ToString() => $"{Balance}: {string.Join(' ', History)}";
    }

    /// <summary>JSON creates a struct without its constructor.</summary>
    private readonly struct Branch(int number, Account account)
    {
        public readonly int Number = number;

        public Account Account { get; } = account;

        public override string ToString() => $"{Number}, {Account}";
    }

    private sealed class Safe
    {
        private long _content;

        public long Content => _content;

        public static Safe With(long content) => new() { _content = content };
    }

    private sealed class Bank : StateMachine<long, Account>
    {
        protected override Account Apply(long command)
        {
            var accounts = Dictionary<string, Account>("accounts");
            var account = accounts.GetValueOrDefault("ann") ?? new Account();
            if (command == 0)
                return account;
            account.Deposit(command);
            return accounts["ann"] = account;
        }
    }

    private sealed class Vault : StateMachine<long, int>
    {
        protected override int Apply(long command)
        {
            if (command > 0)
                List<Safe[]>("rooms").Add([Safe.With(command)]);
            return List<Safe[]>("rooms").Count;
        }
    }
}
