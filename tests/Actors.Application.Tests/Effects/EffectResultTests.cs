using System.Text.Json.Serialization;
using Actors.Hosting;
using Actors.Replication;
using Actors.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

/// <summary>Results of effects that JSON cannot carry.</summary>
public sealed class EffectResultTests
{
    [Theory, Gate]
    [InlineData(nameof(Unlisted), "was carried out, attempts 1, .* the result Unlisted cannot be encoded: .*Unlisted")]
    [InlineData(nameof(Lossy), "was carried out, attempts 1, .* the result Lossy cannot be encoded: Lossy.Cents would lose its data")]
    [InlineData(nameof(Pay), "was carried out, attempts 1, .* the result has 40\\d+ bytes; the limit is 32000")]
    [InlineData(nameof(Hidden), "was carried out, attempts 1, .* the result Hidden cannot be encoded: .*keeps no field of Hidden")]
    [InlineData(nameof(Unreadable), "timer 'result of effect .*does not know the command", BacklogList.Timers)]
    public async Task An_effect_with_a_bad_result_is_called_once_and_the_backlog_says_why(
        string result, string line, BacklogList list = BacklogList.Parked)
    {
        var (bank, settings) = (new Bank(), new EffectSettings { RetryAfter = TimeSpan.FromMilliseconds(1) });
        await using var fixture = await MemoryApp.StartAsync(
            declare: app => app.AddKeyspace<Order>("orders").AddEffectHandler<Bank>("orders", settings),
            services: services => services.AddSingleton(bank));
        var admin = fixture.System.GetClusterAdmin();

        await fixture.Services.GetRequiredService<TypedKeyspace<Command, bool>>().Of("ann").SubmitAsync(new Pay(result));

        IReadOnlyList<BacklogItem> items = [];
        await Eventually.TrueAsync("it waits", async () => (items = await admin.ListBacklogAsync("orders", list)).Count > 0);
        Assert.Matches(line, Assert.Single(items).Text);
        Assert.Empty(await admin.ListBacklogAsync("orders", BacklogList.Effects));
        Assert.Equal(1, bank.Calls);
    }

    [JsonDerivedType(typeof(Pay), "pay"), JsonDerivedType(typeof(Lossy), "lossy"), JsonDerivedType(typeof(Unreadable), "unreadable")]
    [JsonDerivedType(typeof(Hidden), "hidden")]
    private abstract record Command;

    private sealed record Pay(string Text) : Command;

    private sealed record Unlisted : Command;

    private sealed record Lossy : Command
    {
        private int _cents;

        public int Cents => _cents;

        public static Lossy Of(int cents) => new() { _cents = cents };
    }

    private sealed record Hidden : Command
    {
        internal int Cents { get; init; }
    }

    private sealed record Unreadable : Command
    {
        public Unreadable(int other) => Cents = other;

        public int Cents { get; }
    }

    private sealed class Order : MessagingStateMachine<Command, bool, string>
    {
        protected override bool Apply(Command command)
        {
            Emit(((Pay)command).Text);
            return true;
        }
    }

    private sealed class Bank : IEffectHandler<string, Command>
    {
        public int Calls { get; private set; }

        public Task<Command?> HandleAsync(Effect<string> effect, CancellationToken cancellation)
        {
            Calls++;
            return Task.FromResult<Command?>(effect.Value switch
            {
                nameof(Unlisted) => new Unlisted(),
                nameof(Lossy) => Lossy.Of(5),
                nameof(Hidden) => new Hidden { Cents = 5 },
                nameof(Unreadable) => new Unreadable(5),
                _ => new Pay(new string('x', 40_000)),
            });
        }
    }
}
