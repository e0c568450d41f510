using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Actors.Typed.Messaging;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>Derived values, messages of unrelated types and infinite delays, before and from their level.</summary>
public sealed class WholeValueTests
{
    private const int Before = GroupLevel.WholeValues - 1;

    private static readonly IValueCodec Codec = LosslessJson.For(null);

    private interface INamed
    {
        string Name { get; }
    }

    [Theory]
    [InlineData(Before, "store", "Animal")]
    [InlineData(Before, "send unrelated", "defaults")]
    [InlineData(Before, "never", "never")]
    [InlineData(GroupLevel.WholeValues, "never", "")]
    [InlineData(GroupLevel.WholeValues, "overdue", "overdue")]
    [InlineData(GroupLevel.WholeValues, "send related", "related")]
    public Task A_command_has_the_result_of_its_level(int level, string command, string notes) => WithZoo(level, (nodes, zoo) =>
    {
        nodes.Await(zoo.SubmitAsync(new Order(command)));
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(notes, nodes.Await(zoo.QueryAsync(new Order("look"))));
    });

    [Fact]
    public Task An_unrelated_message_waits() => WithZoo(GroupLevel.WholeValues, (nodes, zoo) =>
    {
        nodes.Await(zoo.SubmitAsync(new Order("send unrelated")));
        nodes.Await(zoo.SubmitAsync(new Order("send related")));        // it would arrive if the first one were returned or dropped
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal("", nodes.Await(zoo.QueryAsync(new Order("look"))));
    });

    [Fact]
    public Task A_derived_value_that_would_lose_a_member_is_not_stored() => WithZoo(GroupLevel.WholeValues, (nodes, zoo) =>
    {
        var refusal = Assert.Throws<OperationFailedException>(() => nodes.Await(zoo.SubmitAsync(new Order("store"))));

        Assert.Contains("not applied: Dog.Tricks would be lost", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("", nodes.Await(zoo.QueryAsync(new Order("look"))));
    });

    [Fact]
    public async Task A_derived_command_that_would_lose_a_member_is_not_sent()
    {
        var group = new AppliedGroup(new Zoo());

        await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<Animal, int>(group).SubmitAsync(new Dog("Rex", 1)));

        Assert.Empty(group.Commands);
    }

    [Fact]
    public void A_derived_value_is_found_at_any_depth_and_behind_an_interface()
    {
        var dog = new Dog("Rex", 1);

        Assert.Throws<CommandRejectedException>(() => Codec.Encode<INamed>(dog));
        Assert.Throws<CommandRejectedException>(() => Codec.Encode((1, new Dictionary<int, Animal[]> { [1] = [new("Tom"), dog] })));
    }

    [Fact]
    public void A_derived_value_that_loses_nothing_keeps_its_bytes() => Gen.Select(Gen.String[Gen.Char.AlphaNumeric], Gen.Int).Sample(
        (name, number) =>
        {
            (Animal, Dog, Payment, object) value = (new Cat(name), new Dog(name, number), new Credit(number), new Dog(name, number));

            Assert.Equal(JsonCodec.Default.Encode(value), Codec.Encode(value));
        });

    [Fact]
    public void A_message_is_unreadable_when_its_target_knows_none_of_its_members()
    {
        Assert.Null(Read<Animal>("""{"Owner":{"Name":"Ann"}}"""));
        Assert.Null(Read<Animal>("""{"name":"Rex"}"""));
        Assert.Null(Read<Animal>("""{"$type":"fee"}"""));
        Assert.Null(Read<Payment>("""{"$type":"credit","Sum":1}"""));
        Assert.Null(Read<(int, int)?>("""{"Sum":1}"""));
    }

    [Fact]
    public void A_message_without_members_or_with_a_known_one_is_readable()
    {
        Assert.NotNull(Read<Animal>("{}"));
        Assert.NotNull(Read<Animal>("""{"Tricks":[1],"Name":"Rex"}"""));
        Assert.NotNull(Read<Animal>("""{"NAME":"Rex"}""", new JsonCodec(JsonSerializerOptions.Web)));
        Assert.NotNull(Read<Payment>("""{"$type":"fee"}"""));
        Assert.NotNull(Read<Payment>("""{"$type":"credit","Amount":1}"""));
        Assert.NotNull(Read<Dictionary<string, int>>("""{"Sum":1}"""));
        Assert.NotNull(Read<JsonElement>("""{"Sum":1}"""));
    }

    private static object? Read<T>(string json, JsonCodec? codec = null) =>
        MessageCodec<T>.Instance.Decode(Encoding.UTF8.GetBytes(json), LosslessJson.For(codec));

    // Task.Run leaves the test's synchronization context, so that tasks continue on the simulation's thread.
    private static Task WithZoo(int level, Action<SimulatedNodes, TypedGroup<Order, string>> test) => Task.Run(() =>
    {
        using var nodes = new SimulatedNodes(seed: 1, Protocol.PrimaryBackup, _ => new Zoo(), level: level);
        nodes.Simulation.RunFor(TimeSpan.FromSeconds(5));
        test(nodes, new TypedGroup<Order, string>(nodes.Client(SimulatedNodes.Names[0])));
    });

    private record Animal(string Name) : INamed;

    private sealed record Dog(string Name, int Tricks) : Animal(Name);

    private sealed record Cat(string Name) : Animal(Name)
    {
        public int Letters => Name.Length;
    }

    [JsonDerivedType(typeof(Credit), "credit"), JsonDerivedType(typeof(Fee), "fee")]
    private abstract record Payment;

    private sealed record Credit(int Amount) : Payment;

    private sealed record Fee : Payment;

    private sealed record Order(string? Verb, string? Note = null);

    private sealed class Zoo : MessagingStateMachine<Order, string>
    {
        protected override string Apply(Order command)
        {
            var notes = List<string>("notes");
            switch (command.Verb)
            {
                case null: notes.Add(command.Note ?? "defaults"); break;
                case "store": List<Animal>("animals").Add(new Dog("Rex", 3)); break;
                case "send unrelated": Send("own", new Animal("Rex")); break;
                case "send related": Send("own", new { Note = "related", Extra = 1 }); break;
                case "overdue": Schedule("timer", TimeSpan.FromSeconds(-1), new Order(null, "overdue")); break;
                case "never":
                    Schedule("timer", TimeSpan.FromSeconds(1), new Order(null, "replaced"));
                    Schedule("timer", Timeout.InfiniteTimeSpan, new Order(null, "never"));
                    break;
            }

            return string.Join(' ', notes.Concat(List<Animal>("animals").Select(animal => animal.GetType().Name)));
        }
    }
}
