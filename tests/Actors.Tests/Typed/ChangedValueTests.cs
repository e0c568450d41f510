using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>A command that changes a value of a collection stores it, or is refused.</summary>
public sealed class ChangedValueTests
{
    private const string Refusal = "was changed and not stored";

    private static readonly Dictionary<string, Action<Bank>> Careless = new()
    {
        ["indexer"] = bank => bank.Accounts["ann"].Cents -= 80,
        ["list inside"] = bank => bank.Accounts["ann"].Notes.Add("late"),
        ["values"] = bank => bank.Accounts.Values.First().Cents = 0,
        ["pairs"] = bank => bank.Accounts.First().Value.Cents = 0,
        ["page"] = bank => bank.Accounts.After("a").First().Value.Cents = 0,
        ["item of a list"] = bank => bank.History[0].Cents = 0,
        ["all of a list"] = bank => bank.History.ToList().ForEach(account => account.Cents = 0),
        ["after the store"] = bank => (bank.Accounts["bob"] = new Account()).Cents = 5,
        ["stored elsewhere"] = bank => bank.History.Add(Emptied(bank.Accounts["ann"])),
        ["another reading is stored"] = bank =>
        {
            bank.Accounts["ann"].Cents = 0;
            bank.Accounts["ann"] = bank.Accounts["ann"];
        },
        ["unwritable"] = bank => bank.Accounts["ann"].Rate = double.NaN,
    };

    private static readonly Dictionary<string, Action<Bank>> Overwriting = new()
    {
        ["transfer to oneself"] = bank =>
        {
            var from = bank.Accounts["ann"];
            var to = bank.Accounts["ann"];
            from.Cents -= 80;
            to.Cents += 80;
            bank.Accounts["ann"] = from;
            bank.Accounts["ann"] = to;
        },
        ["a helper stores between"] = bank =>
        {
            var account = bank.Accounts["ann"];
            bank.Accounts["ann"] = Emptied(bank.Accounts["ann"]);
            account.Notes.Add("paid");
            bank.Accounts["ann"] = account;
        },
    };

    private static readonly Dictionary<string, Action<Bank>> Careful = new()
    {
        ["stored"] = bank => bank.Accounts["ann"] = Emptied(bank.Accounts["ann"]),
        ["stored twice"] = bank => bank.Accounts["ann"] = Emptied(bank.Accounts["ann"] = bank.Accounts["ann"]),
        ["stored as a copy"] = bank => bank.Accounts["ann"] = Emptied(bank.Accounts["ann"]) with { Rate = 1 },
        ["a copy is changed"] = bank => Emptied(bank.Accounts["ann"] with { }),
        ["a cache is filled"] = bank => bank.Accounts["ann"].Cache = 7,
        ["changed back"] = bank => Emptied(bank.Accounts["ann"]).Cents = 100,
        ["moved"] = bank =>
        {
            bank.History.Add(Emptied(bank.Accounts["ann"]));
            bank.Accounts.Remove("ann");
        },
        ["cleared"] = bank =>
        {
            Emptied(bank.Accounts["ann"]);
            bank.Accounts.Clear();
        },
        ["shifted"] = bank =>
        {
            var second = bank.History[1];
            bank.History.RemoveAt(0);
            bank.History[0] = Emptied(second);
        },
        ["of an earlier release"] = bank => _ = bank.Stamped["ann"],
    };

    [Theory]
    [InlineData("transfer to oneself")]
    [InlineData("a helper stores between")]
    public void Of_two_readings_of_a_key_none_overwrites_the_change_of_the_other(string command)
    {
        using var shop = new Customers(() => new Bank(runsOnce: true, codec: null));
        shop.Submit(command, "open");

        Assert.Contains("was read twice", Assert.Throws<OperationFailedException>(() => shop.Submit(command, command)).Message);
        Assert.Equal("100", shop.Query(command, "balance"));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_change_that_is_not_stored_is_refused_and_one_that_is_stored_is_not(bool runsOnce, bool isJson)
    {
        using var shop = new Customers(() => new Bank(runsOnce, isJson ? null : new OwnCodec()));

        Assert.All(Careless.Keys, command =>
        {
            shop.Submit(command, "open");
            Assert.Contains(Refusal, Assert.Throws<OperationFailedException>(() => shop.Submit(command, command)).Message);
            Assert.Equal("100", shop.Query(command, "balance"));
        });

        // Another codec shows only bytes, so its values may have no part that differs by itself.
        Assert.All(Careful.Keys.Except(isJson ? [] : ["a cache is filled", "of an earlier release"]), command =>
        {
            shop.Submit(command, "open");
            Assert.Equal("ok", shop.Submit(command, command));
        });
    }

    [Fact]
    public void A_query_may_change_its_copies_and_so_may_a_command_below_the_level()
    {
        using var newest = new Customers(() => new Bank(runsOnce: false));
        using var older = new Customers(() => new Bank(runsOnce: false), level: GroupLevel.KeptChanges - 1);
        newest.Submit("ann", "open");
        older.Submit("ann", "open");

        Assert.Equal("ok", newest.Query("ann", "indexer"));
        Assert.Equal("ok", older.Submit("ann", "indexer"));
    }

    [Fact]
    public void A_timer_that_does_not_store_its_change_is_refused_too()
    {
        using var shop = new Customers(() => new Bank(runsOnce: true));
        shop.Submit("ann", "open");

        shop.Submit("ann", "later");
        shop.Cluster.Simulation.RunFor(TimeSpan.FromSeconds(5));

        var parked = shop.Cluster.Await(shop.Keyspace.Of("ann").Inspect().ListWaitingAsync());
        Assert.Contains(Refusal, Assert.Single(parked.Items).Text);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(70)]
    [InlineData(199)]
    public void A_scan_of_more_than_the_tracker_keeps_still_shows_a_change_within_the_loop(int changed)
    {
        var codec = JsonCodec.Default.Lossless;
        var bytes = codec.Encode(new[] { new string('x', 100_000) });
        var tracker = new ChangeTracker(codec);
        for (var i = 0; i < 200; i++)
        {
            var value = codec.Decode<string[]>(bytes);
            tracker.OnRead("texts", Cells.BytesOf(i), value, bytes);
            if (i == changed)
                value[0] = "";
        }

        Assert.Throws<CommandRejectedException>(tracker.RequireAllStored);
    }

    [Fact]
    public void An_accepted_command_has_stored_the_last_change_of_each_key() =>
        Gen.Select(Gen.Int[0, 2], Gen.Bool).Array[0, 8].Sample(steps =>
        {
            var codec = JsonCodec.Default.Lossless;
            var tracker = new ChangeTracker(codec);
            int[][] values = [[0], [0], [0]];
            var stored = values.Select(codec.Encode).ToArray();
            for (var key = 0; key < values.Length; key++)
                tracker.OnRead("numbers", Cells.BytesOf(key), values[key], stored[key]);

            foreach (var (key, stores) in steps)
            {
                values[key][0]++;
                if (!stores)
                    continue;
                stored[key] = codec.Encode(values[key]);
                tracker.OnStored("numbers", Cells.BytesOf(key), values[key], stored[key]);
            }

            var isAllStored = values.Zip(stored).All(pair => codec.Decode<int[]>(pair.Second)[0] == pair.First[0]);
            return isAllStored == (Record.Exception(tracker.RequireAllStored) is null);
        });

    [Theory]
    [InlineData(typeof(string), false)]
    [InlineData(typeof((int, DateOnly?, Uri)), false)]
    [InlineData(typeof(Payment), false)]
    [InlineData(typeof(ImmutableDictionary<string, IReadOnlyList<Card>>), false)]
    [InlineData(typeof(ImmutableArray<Account>), true)]
    [InlineData(typeof((int, int[])), true)]
    [InlineData(typeof(IList<int>), true)]
    [InlineData(typeof(object), true)]
    public void Only_values_that_can_change_are_tracked(Type type, bool canChange) => Assert.Equal(canChange, Mutability.CanChange(type));

    private static Account Emptied(Account account)
    {
        account.Cents = 0;
        return account;
    }

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment;

    private sealed record Card(string Number, Payment? Fallback) : Payment;

    private sealed record Account
    {
        public long Cents { get; set; } = 100;

        public double Rate { get; set; }

        public List<string> Notes { get; init; } = [];

        [Derived]
        public int Cache { get; set; }
    }

    private sealed class StampedAccount
    {
        public long Cents { get; set; }

        public Guid Stamp { get; set; } = Guid.NewGuid();
    }

    private sealed class OwnCodec : IValueCodec
    {
        public byte[] Encode<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value);

        public T Decode<T>(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize<T>(bytes)!;
    }

    private sealed class Bank(bool runsOnce, IValueCodec? codec = null) : MessagingStateMachine<string, string>(codec)
    {
        public StateDictionary<string, Account> Accounts => Dictionary<string, Account>("accounts");

        public StateDictionary<string, StampedAccount> Stamped => Dictionary<string, StampedAccount>("accounts");

        public StateList<Account> History => List<Account>("history");

        protected override bool RunsOnce => runsOnce;

        protected override string Apply(string command)
        {
            switch (command)
            {
                case "balance":
                    return $"{Accounts["ann"].Cents}";
                case "later":
                    Schedule("fee", TimeSpan.FromSeconds(1), "indexer");
                    break;
                case "open":
                    Accounts["ann"] = new Account();
                    History.Add(new Account());
                    History.Add(new Account());
                    break;
                default:
                    (Careless.GetValueOrDefault(command) ?? Overwriting.GetValueOrDefault(command) ?? Careful[command])(this);
                    break;
            }

            return "ok";
        }
    }
}
