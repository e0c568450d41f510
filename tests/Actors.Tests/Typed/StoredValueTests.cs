using System.Collections.Immutable;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>A typed state machine compares the objects that it stores with their copies, from the level of that check on.</summary>
public sealed class StoredValueTests
{
    private static readonly (string Command, string Refusal)[] Losses =
    [
        ("value", "keeps no field of Id"),
        ("key", "keeps no field of Id"),
        ("message", "keeps no field of Id"),
        ("effect", "keeps no field of Id"),
        ("subtype", "has the type Approved, which would be read as Verdict"),
        ("unreadable", "Positive could not be read back"),
    ];

    [Fact]
    public void A_certain_loss_is_refused()
    {
        using var shop = new Customers(() => new Shop());

        Assert.All(Losses, loss =>
            Assert.Contains(loss.Refusal, Assert.Throws<OperationFailedException>(() => shop.Submit("ann", loss.Command)).Message));
    }

    [Fact]
    public void Below_the_level_each_command_has_the_result_of_the_last_release()
    {
        using var shop = new Customers(() => new Shop(), level: GroupLevel.ComparedObjects - 1);

        Assert.All(Losses, loss => Assert.Equal("ok", shop.Submit("ann", loss.Command)));
        Assert.Contains("would lose its data", Assert.Throws<OperationFailedException>(() => shop.Submit("ann", "sorted set")).Message);
    }

    [Fact]
    public void Below_the_level_of_kept_changes_a_private_field_and_a_comparer_get_one_warning_each()
    {
        using var shop = new Customers(() => new Shop(), level: GroupLevel.KeptChanges - 1);

        foreach (var command in (string[])["cache", "cache", "sorted set", "unreadable key", "remove key"])
            Assert.Equal("ok", shop.Submit("ann", command));

        Assert.Collection(
            shop.Warnings.Select(warning => $"{warning.Message}"),
            line => Assert.Contains("the collection 'cache' of the state machine Shop, Cached._hits is not written", line),
            line => Assert.Contains("without its comparer", line));
    }

    [Theory]
    [InlineData("cache", true, "Cached._hits is not written")]
    [InlineData("secret", true, "Secret._code is not written")]
    [InlineData("secret", false, "Secret._code is not written")]
    [InlineData("sorted set", true, "without its comparer")]
    [InlineData("sorted set", false, "without its comparer")]
    public void A_value_that_would_lose_a_private_field_or_a_comparer_is_refused(string command, bool runsOnce, string refusal)
    {
        using var shop = new Customers(() => new Shop(runsOnce));

        Assert.Contains(refusal, Assert.Throws<OperationFailedException>(() => shop.Submit("ann", command)).Message);
    }

    [Theory]
    [InlineData("cache", false)]        // only some replicas might have filled it
    [InlineData("sorted view", true)]
    public void A_field_that_may_differ_between_replicas_and_a_default_order_get_only_a_warning(string command, bool runsOnce)
    {
        using var shop = new Customers(() => new Shop(runsOnce));

        Assert.Equal("ok", shop.Submit("ann", command));
        Assert.Single(shop.Warnings);
    }

    [Fact]
    public void A_client_refuses_a_command_that_would_lose_a_private_field()
    {
        using var shop = new Customers(() => new Shop());
        var client = new TypedGroup<Secret, string>(shop.Cluster["n1"].Node.Replication.Keyspace("customers").Of("ann"));

        var refusal = Assert.Throws<OperationFailedException>(() => shop.Cluster.Await(client.SubmitAsync(new Secret("a", code: 7))));

        Assert.Contains("the command was not applied: Secret._code is not written", refusal.Message);
    }

    [Fact]
    public void A_command_keeps_its_bytes_and_a_type_that_cannot_carry_its_data_is_logged()
    {
        using var shop = new Customers(() => new Echo());
        var client = new TypedGroup<Id, Id>(shop.Cluster["n1"].Node.Replication.Keyspace("customers").Of("ann"));

        shop.Cluster.Await(client.SubmitAsync(new Id(1)));

        Assert.Contains("keeps no field of Id", $"{Assert.Single(shop.Warnings).Message}");
    }

    private readonly struct Id(int number)
    {
        public override string ToString() => $"{number}";
    }

    private record Verdict;

    private sealed record Approved : Verdict;

    private sealed record Positive(int Count)
    {
        public int Count { get; init; } = Count > 0 ? Count : throw new NotSupportedException();
    }

    private sealed record Cached(string Name)
    {
        private int _hits;

        public Cached Used()
        {
            _hits++;
            return this;
        }
    }

    private sealed class Secret()
    {
        private readonly int _code;

        public Secret(string name, int code) : this()
        {
            Name = name;
            _code = code;
        }

        public string Name { get; init; } = "";

        public bool Opens(int code) => code == _code;
    }

    private sealed class Echo : StateMachine<Id, Id>
    {
        protected override Id Apply(Id command) => command;
    }

    private sealed class Shop(bool runsOnce = false) : MessagingStateMachine<string, string, Id>
    {
        protected override bool RunsOnce => runsOnce;

        protected override string Apply(string command)
        {
            var falling = ImmutableSortedSet.Create(Comparer<int>.Create((one, other) => other - one), 1, 2);
            switch (command)
            {
                case "value": Dictionary<int, Id>(command)[1] = new Id(1); break;
                case "key": Set<Id>("keys").Add(new Id(1)); break;
                case "remove key": Set<Id>("keys").Remove(new Id(1)); break;
                case "message": Send("customers", "bob", new Id(1)); break;
                case "effect": Emit(new Id(1)); break;
                case "subtype": List<Verdict>(command).Add(new Approved()); break;
                case "unreadable": List<Positive>(command).Add(new Positive(1) { Count = 0 }); break;
                case "unreadable key": Set<Positive>(command).Add(new Positive(1) { Count = 0 }); break;
                case "cache": List<Cached>(command).Add(new Cached("a").Used()); break;
                case "secret": List<Secret>(command).Add(new Secret("a", code: 7)); break;
                case "sorted view": List<IDictionary<int, int>>(command).Add(new SortedDictionary<int, int> { [1] = 1 }); break;
                case "sorted set": List<ImmutableSortedSet<int>>(command).Add(falling); break;
            }

            return "ok";
        }
    }
}
