using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Typed;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using NodaTime;
using static Actors.Application.Tests.NamedTypes.ApplicationTypes;

namespace Actors.Application.Tests.NamedTypes;

/// <summary>What a host refuses and logs by default, in the strict mode, and in the first step of a change-over.</summary>
public sealed class LossTests : IAsyncLifetime
{
    private readonly List<IHost> _hosts = [];
    private readonly Warnings _warnings = new();

    private static (Event Value, string Line)[] Losses =>
    [
        (new Event { Paid = Instant.FromUtc(2024, 5, 6, 7, 8) }, "Event.Paid would lose its data in JSON, which keeps no field of Instant"),
        (new Event { Accounts = new() { ["secret"] = new Iban("secret") } }, "Event.Accounts would lose its data"),
        (new Event { Verdict = new ApplicationTypes.Approved() }, "Event.Verdict has the type Approved, which would be read as Verdict"),
        (new Event { Amount = new Positive(1) with { Count = 0 } }, "Event.Amount could not be read back"),
    ];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts)
        {
            await host.StopAsync();
            host.Dispose();
        }
    }

    [Fact]
    public async Task A_certain_loss_is_refused_by_default_and_other_values_of_its_type_are_written()
    {
        var serialization = (await StartAsync(akka => akka.WithNamesOf<Event>())).Serialization;

        Assert.All(Losses, loss =>
            Assert.Contains(loss.Line, Assert.Throws<SerializationException>(() => serialization.Serialize(loss.Value)).Message));
        var whole = new Event { Verdict = new Verdict(), Paid = default(Instant) };
        Assert.Equal(whole, serialization.Deserialize(serialization.Serialize(whole), 1650, "event"));
    }

    [Fact]
    public async Task A_doubt_is_logged_once_and_its_values_are_written()
    {
        var serialization = (await StartAsync(akka => akka.WithNamesOf<Visit>().WithNamesOf<State>())).Serialization;
        Assert.Contains("Login.Password is written in spite of", Assert.Single(_warnings.Lines));

        for (var i = 0; i < 3; i++)
            Assert.NotEmpty(serialization.Serialize(new State { Cached = Used($"secret {i}") }));

        Assert.Contains("Cached._upper is not written", Assert.Single(_warnings.Lines.Skip(1)));
    }

    [Fact]
    public async Task The_strict_mode_refuses_a_comparer_and_accepts_a_member_that_the_options_call_derived()
    {
        var system = await StartAsync(akka => akka.WithNamesOf<State>(names => names.AddDerived<Cached>("_upper").Strict = true));

        var tags = ImmutableHashSet.Create(StringComparer.OrdinalIgnoreCase, "a");
        var refusal = Assert.Throws<SerializationException>(() => system.Serialization.Serialize(new State { Tags = tags }));

        Assert.Contains("State.Tags is read back without its comparer", refusal.Message);
        Assert.NotEmpty(system.Serialization.Serialize(new State { Cached = Used("a") }));
        Assert.Empty(_warnings.Lines);
        Assert.Throws<ConfigurationException>(() => new NamedTypeOptions().AddDerived<Cached>("_lower"));
    }

    [Fact]
    public async Task A_converter_that_rounds_on_purpose_keeps_working()
    {
        var rounding = new AsText<DateTime>(text => DateTime.Parse(text, provider: null));
        var codec = new JsonCodec(new JsonSerializerOptions { Converters = { rounding } });
        var system = await StartAsync(akka => akka.WithNamesOf<State>(names => names.Codec = codec));

        system.Serialization.Serialize(new State { Time = DateTime.UnixEpoch.AddTicks(1) });

        Assert.Contains("State.Time is read back with another value", Assert.Single(_warnings.Lines));
    }

    [Fact]
    public async Task The_first_step_writes_the_old_bytes_and_reports_each_difference_without_a_value()
    {
        var before = (await StartAsync(_ => { })).Serialization;
        var trying = (await StartAsync(akka => akka
            .WithNamesOf<Event>(names => names.ReadOnly = true)
            .WithNamesOf<State>(names => (names.ReadOnly, names.Strict) = (true, true)))).Serialization;
        _warnings.Lines.Clear();
        (object Value, string Line)[] values = [.. Losses, (new State { Cached = Used("secret") }, "Cached._upper is not written")];

        foreach (var (value, _) in values.Concat(values))
            Assert.Equal(before.Serialize(value), trying.Serialize(value));

        Assert.Equal(values.Length, _warnings.Lines.Count);
        Assert.All(values.Zip(_warnings.Lines), pair => Assert.Contains($"would be refused: {pair.First.Line}", pair.Second));
        Assert.All(_warnings.Lines, line => Assert.DoesNotContain("secret", line, StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task Only_the_first_step_names_a_member_that_just_the_new_form_ignores()
    {
        await StartAsync(akka => akka.WithNamesOf<Ranked>(names => names.Strict = true));
        Assert.Empty(_warnings.Lines);

        await StartAsync(akka => akka.WithNamesOf<Ranked>(names => (names.ReadOnly, names.Strict) = (true, true)));

        Assert.Contains("Ranked.Rank is stored by Newtonsoft.Json", Assert.Single(_warnings.Lines));
    }

    [Fact]
    public async Task The_first_step_says_when_it_sees_only_the_values_of_the_journal()
    {
        var system = await StartAsync(akka => akka
            .WithNamesOf<State>(names => names.ReadOnly = true)
            .WithCustomSerializer("other", [typeof(object)], system => new NullSerializer(system)));
        Assert.Contains("tries only the values of the replicated journal", Assert.Single(_warnings.Lines));

        HostParts.Of(system).Codecs.Default.Encode(new State { Cached = Used("a") });

        Assert.Contains("Cached._upper", _warnings.Lines.Last());
    }

    [Fact]
    public async Task The_bytes_of_the_last_release_keep_their_meaning()
    {
        var system = await StartAsync(akka => akka.WithNamesOf<State>());
        var stored = """{"Tags":["\u044F\u003C"],"Big":{"IsPowerOfTwo":false,"IsZero":true,"IsOne":false,"IsEven":true,"Sign":0}}"""u8;

        var state = Assert.IsType<State>(system.Serialization.Deserialize(stored.ToArray(), 1650, "state"));

        Assert.Equal(("я<", BigInteger.Zero), (Assert.Single(state.Tags), state.Big));
        Assert.Equal("\"\\u044F\""u8, LosslessJson.For(null).Encode("я"));      // the keys of state machines
    }

    private static Cached Used(string name)
    {
        var cached = new Cached(name);
        _ = cached.ToString();
        return cached;
    }

    private async Task<ExtendedActorSystem> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("test", akka => configure(akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithActors((system, _) => system.EventStream.Subscribe(_warnings, typeof(Warning)))));
        _hosts.Add(builder.Build());
        await _hosts[^1].StartAsync();
        return (ExtendedActorSystem)_hosts[^1].Services.GetRequiredService<ActorSystem>();
    }

    [JsonDerivedType(typeof(Event), "event")]
    private sealed record Event(
        Instant? Paid = null, Dictionary<string, Iban>? Accounts = null, Verdict? Verdict = null, Positive? Amount = null);

    [JsonDerivedType(typeof(Ranked), "ranked")]
    private sealed record Ranked(string User, [property: JsonIgnore] int Rank);

    [JsonDerivedType(typeof(Visit), "visit")]
    private sealed record Visit(Login Login);

    [JsonDerivedType(typeof(State), "state")]
    private sealed record State(Cached? Cached = null, DateTime Time = default, BigInteger? Big = null)
    {
        public ImmutableHashSet<string> Tags { get; init; } = [];
    }

    private sealed class Warnings : MinimalActorRef
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public override ActorPath Path { get; } = new RootActorPath(Address.AllSystems) / "warnings";

        public override IActorRefProvider Provider => throw new NotSupportedException();

        protected override void TellInternal(object message, IActorRef sender) => Lines.Enqueue($"{((Warning)message).Message}");
    }
}
