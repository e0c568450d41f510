using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Which named types are refused at the start.</summary>
public sealed class DeclarationTests
{
    private readonly AkkaConfigurationBuilder _akka = new(new ServiceCollection(), "test");

    [Fact]
    public async Task Two_types_with_one_name_fail_the_start_of_the_host()
    {
        var starting = MemoryApp.StartAsync(akka => akka.WithNamesOf<ITwins>());
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => starting);

        Assert.Equal($"{typeof(First)} and {typeof(Second)} both have the name 'same': give the newer one another name", error.Message);
    }

    [Fact]
    public void Names_must_also_differ_between_calls()
    {
        _akka.WithNamesOf<First>().WithNamesOf<First>();

        Assert.Contains("both have the name 'same'", RefusalOf<Second>());
        Assert.Contains("is listed as 'same' and as 'other'", RefusalOf<IOtherName>());
    }

    [Theory]
    [InlineData(typeof(object), "Value is an object")]
    [InlineData(typeof(List<object>), "Value[] is an object")]
    [InlineData(typeof(IComparable), "Value is the abstract IComparable")]
    [InlineData(typeof(Dictionary<string, Stream>), "Value[] is the abstract Stream")]
    [InlineData(typeof(Dictionary<First, int>), "which JSON does not read")]
    [InlineData(typeof(ReadOnlyCollection<int>), "which JSON does not read")]
    [InlineData(typeof(int[,]), "which JSON does not read")]
    [InlineData(typeof(Type), "which JSON does not read")]
    [InlineData(typeof(Action), "which JSON does not read")]
    [InlineData(typeof(TwoConstructors), "TwoConstructors has no public constructor, or several")]
    [InlineData(typeof(OtherParameter[]), "the parameter 'cents' of the constructor of OtherParameter has no property")]
    [InlineData(typeof(MarkedField), "Value._cents would be lost")]
    [InlineData(typeof(Colliding), "collides")]
    public void A_type_that_JSON_cannot_build_is_refused_with_its_place(Type member, string reason)
    {
        var error = Assert.Throws<ConfigurationException>(() => RequireReadable(member));

        Assert.Contains(reason, error.Message);
    }

    [Theory, Gate]
    [InlineData(typeof(IActorRef))]
    [InlineData(typeof(Tree))]
    [InlineData(typeof(Shape))]
    [InlineData(typeof(DateTimeOffset?))]
    [InlineData(typeof(DayOfWeek))]
    [InlineData(typeof(byte[]))]
    [InlineData(typeof((int, string)?))]
    [InlineData(typeof(KeyValuePair<Guid, decimal>))]
    [InlineData(typeof(IReadOnlyDictionary<Guid, ImmutableArray<First>>))]
    [InlineData(typeof(ImmutableDictionary<string, IReadOnlyList<long>>))]
    [InlineData(typeof(WithExtras))]
    public void A_type_that_JSON_can_build_is_accepted(Type member) => Assert.Null(Record.Exception(() => RequireReadable(member)));

    [Fact]
    public void A_listed_type_is_checked_also_when_the_node_only_reads()
    {
        var refusal = RefusalOf<TwoConstructors>(names => names.ReadOnly = true);

        Assert.StartsWith($"{typeof(TwoConstructors)} cannot be built from JSON", refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Shop.Added, Shop")]
    [InlineData("Shop.Added[]")]
    [InlineData(" Shop.Added")]
    public void A_former_name_is_the_full_name_of_a_class(string name) =>
        Assert.Contains("is no former name", RefusalOf<First>(names => names.AddFormerName<First>(name)));

    [Fact]
    public void Two_types_cannot_share_a_former_name() => Assert.Contains(
        "both have the former name 'Shop.Added'",
        RefusalOf<First>(names => names.AddFormerName<First>("Shop.Added").AddFormerName<Second>("Shop.Added")));

    [Fact]
    public void No_two_serializers_of_the_packages_have_one_number()
    {
        var numbers = new[] { typeof(ActorsConfig), typeof(NamedTypeOptions), typeof(ReplicatedJournal) }
            .SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.IsSubclassOf(typeof(Serializer)) && !type.IsAbstract)
            .Except([typeof(StoredOnlyJson)])       // it takes the place of Akka's JSON, as JsonRefused does: a system has one of them
            .Select(type => ((Serializer)RuntimeHelpers.GetUninitializedObject(type)).Identifier)
            .ToList();

        Assert.Contains(1650, numbers);
        Assert.Distinct(numbers);
    }

    private static void RequireReadable(Type member) =>
        new Hosting.NamedTypes.Declarations().Add([("holder", typeof(Holder<>).MakeGenericType(member))], new NamedTypeOptions());

    private string RefusalOf<TBase>(Action<NamedTypeOptions>? configure = null) =>
        Assert.Throws<ConfigurationException>(() => _akka.WithNamesOf<TBase>(configure)).Message;

    [JsonDerivedType(typeof(First), "same"), JsonDerivedType(typeof(Second), "same")]
    private interface ITwins;

    [JsonDerivedType(typeof(First), "other")]
    private interface IOtherName;

    [JsonDerivedType(typeof(First), "same")]
    public record First : ITwins, IOtherName;

    [JsonDerivedType(typeof(Second), "same")]
    public record Second : ITwins;

    public sealed record Holder<T>(T Value);

    public sealed record Tree(Tree[] Children);

    [JsonDerivedType(typeof(Circle), "circle")]
    public abstract record Shape;

    public sealed record Circle(int Radius) : Shape;

    public sealed record WithExtras(int Number, [property: JsonIgnore] Action? Callback)
    {
        public IComparable Computed => Number;
    }

    public sealed record Colliding([property: JsonPropertyName("a")] int One, [property: JsonPropertyName("a")] int Two);

    [JsonDerivedType(typeof(TwoConstructors), "two")]
    public class TwoConstructors(int number)
    {
        public TwoConstructors(string text) : this(text.Length)
        {
        }

        public int Number => number;
    }

    public sealed class OtherParameter(int cents)
    {
        public int Amount => cents;
    }

    public sealed class MarkedField
    {
        [Newtonsoft.Json.JsonProperty]
        private int _cents;

        public int Add() => ++_cents;
    }
}
