using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Numerics;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Typed;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Serialization;
using CsCheck;
using Microsoft.FSharp.Collections;
using Microsoft.FSharp.Core;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;
using static Actors.Application.Tests.NamedTypes.ApplicationTypes;
using Size = Actors.Application.Tests.NamedTypes.ApplicationTypes.Size;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>Generated values of many shapes of types, in the strict mode and in Akka's default serializer.</summary>
public sealed class ShapeTests(ShapeTests.Host host) : IClassFixture<ShapeTests.Host>
{
    private const string Converter = "converter of System.Text.Json";

    private static readonly string[] Letters = ["a", "Z", "я", "語", "😀", "\"", "\\", "\n", "\0", "<", "\u2028"];

    private static readonly Dictionary<string, Shape> Shapes = new()
    {
        ["text"] = Of(x => x.Text),
        ["numbers"] = Of(x => (x.Number, long.MaxValue - x.Number, x.Number / 7d, x.Number / 7m, (byte)x.Number)),
        ["local time"] = Of(x => DateTime.UnixEpoch.AddTicks(x.Number).ToLocalTime()),
        ["time with offset"] = Of(x => DateTimeOffset.UnixEpoch.AddTicks(x.Number).ToOffset(TimeSpan.FromHours(2))),
        ["date and span"] = Of(x => (DateOnly.FromDayNumber(x.Number), TimeSpan.FromTicks(x.Number))),
        ["guid"] = Of(x => new Guid(x.Number, 0, 0, new byte[8])),
        ["uri and version"] = Of(x => Tuple.Create(new Uri($"https://example.com/{x.Number}"), new Version(1, x.Number))),
        ["flags"] = Of(x => (FileShare)(x.Number % 8)),
        ["bytes"] = Of(x => BitConverter.GetBytes(x.Number)),
        ["record"] = Of(x => x.Lines[0]),
        ["nullable struct"] = Of(x => x.Number % 2 == 0 ? (Money?)null : new Money(x.Number, x.Text)),
        ["pair"] = Of(x => KeyValuePair.Create(x.Text, x.Lines[0])),
        ["private setters"] = Of(x => new Account().Add(x.Number)),
        ["encapsulated list"] = Of(x => new Encapsulated(x.Numbers)),
        ["event handlers"] = Of(x => new Observed { Name = x.Text }.Watched()),
        ["lazy property"] = Of(x => new LazyView(x.Text)),
        ["set of values that age"] = Of(x => x.Numbers.Select(number => new Aging(number)).ToImmutableHashSet()),
        ["one object twice"] = Of(x => Enumerable.Repeat(x.Lines[0], 2).ToList()),
        ["jagged array"] = Of(x => new[] { x.Numbers, [], null }),
        ["array as an interface"] = Of<IReadOnlyList<Line>>(x => x.Lines),
        ["set as a sequence"] = Of<IEnumerable<Line>>(x => x.Lines.ToHashSet()) with { Show = value => Show(Sorted(value)) },
        ["queue"] = Of(x => new Queue<Line>(x.Lines)),
        ["linked list"] = Of(x => new LinkedList<Line>(x.Lines)),
        ["immutable list"] = Of(x => x.Lines.ToImmutableList()),
        ["immutable array"] = Of(x => x.Lines.ToImmutableArray()),
        ["sorted set"] = Of(x => x.Numbers.ToImmutableSortedSet()),
        ["set with a comparer"] = Of(x => x.Lines.Select(line => line.Item).ToImmutableHashSet(StringComparer.OrdinalIgnoreCase))
            .Needs("its comparer", Of(x => new Words { All = [.. x.Lines.Select(line => line.Item)] })),
        ["set of records with arrays"] = Of(x => x.Numbers.Select(number => new Choice(x.Text, [number % 3, 1])).ToImmutableHashSet()),
        ["set of sets"] = Of(x => x.Numbers.Select(number => x.Actors.Take(number % 5).ToImmutableHashSet()).ToImmutableHashSet()),
        ["dictionary of lists"] = Of(x => x.Lines.ToDictionary(line => line.Count, line => new List<Line> { line })),
        ["dictionary with a comparer"] = Of(x => x.Lines.ToImmutableDictionary(line => line.Item, StringComparer.OrdinalIgnoreCase))
            .Needs("its comparer", Of(x => x.Lines.ToImmutableDictionary(line => line.Item))).LostByAkka(),
        ["concurrent dictionary"] = Of(x => new ConcurrentDictionary<string, Line>(x.Lines.ToDictionary(line => line.Item))),
        ["ref"] = Of(x => x.Actors[0]),
        ["set of refs"] = Of(x => x.Actors.ToImmutableHashSet()),
        ["dictionary by ref"] = Of(x => x.Actors.ToImmutableDictionary(actor => actor, actor => actor.Path.Name)).LostByAkka(),
        ["path"] = Of(x => x.Actors[0].Path / $"child-{x.Number}"),
        ["address"] = Of(x => new Address("akka.tcp", "shop", "localhost", x.Number)),
        ["big integer"] = Of(x => BigInteger.Pow(-x.Number, 21)),
        ["deliveries"] = Of(x => Deliveries(x, x.Text, x.Lines[0], new ShardingEnvelope("cart", x.Lines[1]))),
        ["list of F#"] = Of(x => ListModule.OfArray(x.Lines)),
        ["option of F#"] = Of(x => FSharpOption<string>.Some(x.Text)),
        ["union of F#"] = Of(x => FSharpChoice<string, Line>.NewChoice2Of2(x.Lines[0])).Needs("give it a [JsonConverter]", AddFSharp),
        ["instant"] = Of(x => Instant.FromUnixTimeSeconds(x.Number)).Needs(Converter, AddNodaTime).LostByAkka(),
        ["local date"] = Of(x => new LocalDate(2024, 1, 1).PlusDays(x.Number)).Needs(Converter, AddNodaTime),
        ["id with a converter"] = Of(x => new Iban($"DE{x.Number}"))
            .Needs(Converter, options => options.Converters.Add(new AsText<Iban>(text => new(text)))),
        ["id with a type converter"] = Of(x => new OrderId($"O{x.Number}"))
            .Needs(Converter, options => options.Converters.Add(new AsText<OrderId>(text => new(text)))),
        ["enum as text"] = Of(x => (Size)(x.Number % 2))
            .Needs("add one of System.Text.Json", options => options.Converters.Add(new JsonStringEnumConverter())),
        ["cycle"] = Of(x => ApplicationTypes.Node.Ring(x.Number))
            .Needs("ReferenceHandler", options => options.ReferenceHandler = ReferenceHandler.Preserve),
        ["subtype without members"] = Of<Verdict>(_ => new ApplicationTypes.Approved())
            .Needs("[JsonDerivedType(typeof(Approved)", Of<CuredVerdict>(_ => new CuredApproved())),
        ["subtype with members"] = Of<Verdict[]>(x => [new Declined(x.Text)])
            .Needs("[JsonDerivedType(typeof(Declined)", Of<CuredVerdict[]>(x => [new CuredDeclined(x.Text)])),
        ["unlisted subtype"] = Of<CuredVerdict>(_ => new ForgottenVerdict())
            .Needs("[JsonDerivedType(typeof(ForgottenVerdict)", Of<CuredVerdict>(_ => new CuredApproved())),
        ["interface"] = Of<IPet>(x => new Dog(x.Text)).Needs("[JsonDerivedType]", Of<CuredVerdict>(x => new CuredDeclined(x.Text))),
        ["object"] = Of<object>(x => x.Lines[0]).Needs("declare its type", Of(x => x.Lines[0])),
        ["read-only collection"] = Of(x => new ReadOnlyCollection<Line>(x.Lines))
            .Needs("use another type", Of<IReadOnlyList<Line>>(x => x.Lines.AsReadOnly())),
        ["unlisted delivery"] = Of(x => Deliveries(x, new Dog(x.Text))).Needs("has no declared name", Of(x => Deliveries(x, x.Lines[0]))),
        ["not a number"] = Of(_ => double.NaN).Needs("AllowNamedFloatingPointLiterals", Of(_ => new Reading(double.NaN))),
        ["cache"] = Of(x => new Cached(x.Text)).Needs("Cached._upper is not written", Of(x => new CuredCached(x.Text))),
        ["caches in a set"] = Of(x => x.Lines.Select(line => new Cached(line.Item)).ToImmutableHashSet())
            .Needs("[Derived]", Of(x => x.Lines.Select(line => new CuredCached(line.Item)).ToImmutableHashSet())),
        ["private state"] = Of(x => new Entity { Id = x.Number }.Changed())
            .Needs("[JsonInclude]", Of(x => new CuredEntity { Id = x.Number }.Changed())),
        ["callback"] = Of(x => new Indexed { Numbers = [.. x.Numbers] }.Filled<Indexed>())
            .Needs("IJsonOnDeserialized", Of(x => new CuredIndexed { Numbers = [.. x.Numbers] }.Filled<CuredIndexed>())),
        ["ignored password"] = Of(x => new Login(x.Text, null)).Needs("Login.Password is written", WithoutPassword),
        ["ignored data member"] = Of(x => new Payer(x.Text, null)).Needs("Payer.Card is written", WithoutPassword),
        ["data contract"] = Of(x => new Contract(x.Text, null)).Needs("Contract.Secret is written", WithoutPassword),
        ["conditional member"] = Of(x => new Quiet(x.Text, null)).Needs("ShouldSerializeSecret", WithoutPassword),
        ["other name"] = Of(x => new Short(x.Number)).Needs("[JsonPropertyName(\"Number\")]", Of(x => new CuredShort(x.Number))),
        ["required null"] = Of(_ => new Profile { Nickname = null })
            .Needs("Profile.Nickname could not be read", Of(_ => new CuredProfile { Nickname = null })),
        ["invalid record"] = Of(x => new Positive(1) with { Count = -x.Number })
            .Needs("converter of Positive must accept", Of(x => new Positive(x.Number))).LostByAkka(),
        ["set as a collection"] = Of<ICollection<int>>(x => x.Numbers.ToHashSet()).Needs("ISet", Of<ISet<int>>(x => x.Numbers.ToHashSet())),
        ["member hidden from an API"] = Of(x => new Rated(x.Text, x.Number)).Needs("Rated.Rank is stored by", Of(x => x.Lines[0])),
        ["getter that throws"] = Of(_ => new Parsed("secret")).Needs("Parsed.Number", Of(x => new Parsed($"{x.Number}"))).LostByAkka(),
        ["tuple beside F#"] = Of(x => (x.Number, (string?)null)) with { Configure = AddFSharp },
        ["stack"] = Of(x => new Stack<Line>(x.Lines)).Needs("use a list", Of(x => x.Lines.ToList())).LostByAkka(),
        ["list with a member"] = Of(x => new Page { Total = x.Number }).Needs("Page.Total", Of(x => (x.Numbers, x.Number))).LostByAkka(),
    };

    public static TheoryData<string> Names => [.. Shapes.Keys];

    private static Shape WithoutPassword => Of(x => new CuredLogin(x.Text, "secret"));

    private Gen<Input> Inputs => Gen.Select(
        Gen.Int[1, 60_000].ArrayUnique[2, 9],
        Gen.Int[0, Letters.Length - 1].Select(index => Letters[index]).Array[0, 9],
        (numbers, letters) => new Input(numbers, string.Concat(letters), host.Actors));

    [Theory]
    [MemberData(nameof(Names))]
    public void A_value_comes_back_equal_or_is_refused_with_a_cure_that_works(string name)
    {
        var shape = Shapes[name];
        var oracle = host.System.Serialization.FindSerializerFor(new object());
        var strict = new Lazy<Serializer>(() => StrictFor(shape));
        var cured = shape.Cure is null ? null : StrictFor(shape.Cure.Shape);

        Inputs.Sample(
            input =>
            {
                var lossOfOracle = Record.Exception(() => RequireKept(shape, input, oracle));
                Assert.True(shape.IsKeptByAkka == lossOfOracle is null, $"Akka's serializer: {lossOfOracle?.Message ?? "no loss"}");
                if (shape.Cure is not { } cure)
                {
                    RequireKept(shape, input, strict.Value);
                    return;
                }

                var refusal = Record.Exception(() => strict.Value.ToBinary(shape.Make(input, out _)));
                Assert.True(refusal is ConfigurationException or SerializationException, $"no refusal: {refusal}");
                Assert.True(refusal.Message.Contains(cure.Advice), refusal.Message);
                Assert.DoesNotContain("secret", $"{refusal}");
                RequireKept(cure.Shape, input, cured!);
            },
            iter: 20);
    }

    [Fact]
    public void Any_text_is_read_back_and_is_no_longer_than_with_the_default_serializer()
    {
        var oracle = host.System.Serialization.FindSerializerFor(new object());
        var named = StrictFor(Shapes["text"]);
        var empty = new Holder<string>("");
        var letters = Gen.OneOf(Gen.Char[char.MinValue, char.MaxValue], Gen.Char['\0', '\x7f'], Gen.Char['\ud800', '\udfff']);

        Gen.String[letters, 0, 300].Select(text => new Holder<string>($"x{text}")).Sample(
            value =>
            {
                Assert.Equal(RoundTrip(value, oracle), RoundTrip(value, named));
                Assert.InRange(Growth(named), 0, Growth(oracle));

                int Growth(Serializer serializer) => serializer.ToBinary(value).Length - serializer.ToBinary(empty).Length;
            },
            iter: 500);
    }

    private static void AddNodaTime(JsonSerializerOptions options) => options.ConfigureForNodaTime(DateTimeZoneProviders.Tzdb);

    private static void AddFSharp(JsonSerializerOptions options) =>
        JsonFSharpOptions.Default().WithTypes(JsonFSharpTypes.All & ~JsonFSharpTypes.Tuples).AddToJsonSerializerOptions(options);

    private static AtLeastOnceDeliverySnapshot Deliveries(Input input, params object[] messages) =>
        new(input.Number, [.. messages.Select((message, id) => new UnconfirmedDelivery(id, input.Actors[id].Path, message))]);

    private static Shape Of<T>(Func<Input, T> make) =>
        new(typeof(Box<T>), input => new Box<T> { Value = make(input) }, box => ((Box<T>)box).Value);

    private static IEnumerable<string> Sorted(object? items) => ((IEnumerable)items!).Cast<object>().Select(Show).Order();

    /// <summary>All that an application sees of a value. It shares no code with the product's comparison.</summary>
    private static string Show(object? value) => value switch
    {
        null => "null",
        string or Page => $"{value}",
        DateTime or DateTimeOffset => $"{value:o}",
        FSharpChoice<string, Line>.Choice2Of2 second => $"{second.Item}",
        ShardingEnvelope envelope => $"{envelope.EntityId} {envelope.Message}",
        AtLeastOnceDeliverySnapshot all => $"{all} {Show(all.UnconfirmedDeliveries.Select(each => $"{each} {Show(each.Message)}"))}",
        IDictionary pairs => Show(pairs.Keys.Cast<object>().Select(key => $"{key}={Show(pairs[key])}").Order()),
        IEnumerable when value.GetType().Name.Contains("HashSet") => Show(Sorted(value)),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Show))}]",
        _ => $"{value}",
    };

    private static object RoundTrip(object value, Serializer serializer) => serializer is SerializerWithStringManifest named
        ? named.FromBinary(named.ToBinary(value), named.Manifest(value))
        : serializer.FromBinary(serializer.ToBinary(value), null);

    private static void RequireKept(Shape shape, Input input, Serializer serializer)
    {
        var value = shape.Make(input, out var shown);
        Assert.Equal(shown, shape.Show(shape.Unwrap(RoundTrip(value, serializer))));
    }

    private NamedTypeSerializer StrictFor(Shape shape)
    {
        var json = new JsonSerializerOptions { IncludeFields = true };
        shape.Configure?.Invoke(json);
        var declared = new Declarations();
        (string, Type)[] types = [("shape", shape.Type), ("line", typeof(Line)), ("text", typeof(Holder<string>))];
        declared.Add(types, new NamedTypeOptions { Strict = true, Codec = new JsonCodec(json) });
        return new NamedTypeSerializer(host.System, declared);
    }

    public sealed class Host : IDisposable
    {
        public Host() => Actors = [.. Enumerable.Range(0, 5).Select(_ => System.ActorOf(Props.Empty))];

        public ExtendedActorSystem System { get; } = (ExtendedActorSystem)ActorSystem.Create("shapes", "akka.loglevel = OFF");

        public IActorRef[] Actors { get; }

        public void Dispose() => System.Dispose();
    }

    private sealed class Box<T>
    {
        public T? Value { get; init; }
    }

    private sealed record Input(int[] Numbers, string Text, IActorRef[] Actors)
    {
        public int Number => Numbers[0];

        public Line[] Lines { get; } = [.. Numbers.Select(number => new Line($"{Text}{number}", number))];
    }

    private sealed record Cure(string Advice, Shape Shape);

    private sealed class Words
    {
        public HashSet<string> All { get; set => field = new(value, StringComparer.OrdinalIgnoreCase); } = [];
    }

    private sealed record Shape(Type Type, Func<Input, object> Wrap, Func<object, object?> Unwrap)
    {
        public Func<object?, string> Show { get; init; } = ShapeTests.Show;

        public Action<JsonSerializerOptions>? Configure { get; init; }

        public Cure? Cure { get; init; }

        public bool IsKeptByAkka { get; init; } = true;

        /// <summary>Showing the value also fills its caches.</summary>
        public object Make(Input input, out string shown)
        {
            var value = Wrap(input);
            shown = Show(Unwrap(value));
            return value;
        }

        public Shape Needs(string advice, Shape cured) => this with { Cure = new Cure(advice, cured) };

        public Shape Needs(string advice, Action<JsonSerializerOptions> configure) => Needs(advice, this with { Configure = configure });

        public Shape LostByAkka() => this with { IsKeptByAkka = false };
    }
}
