using System.Collections.Concurrent;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Tests.HttpHostingTests;
using Actors.Tests.NodeTests;
using Actors.Typed;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Tests.BacklogTests;

/// <summary>A handler of effects in an application with default settings.</summary>
public sealed class EffectApiTests : IAsyncLifetime, IDisposable
{
    private static readonly ConcurrentQueue<Effect<string>> Calls = [];

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(60));
    private readonly WebNode _node = new()
    {
        Replication = options =>
        {
            options.AddKeyspace("diaries", () => new Diary());
            options.AddKeyspace("wallets", () => new Wallet());
        },
    };

    public static TheoryData<Action<AkkaConfigurationBuilder>, string> Mistakes => new()
    {
        { akka => akka.WithFeatures(Handler<Cards>("dairies")), "'dairies': there is no such group or keyspace" },
        { akka => akka.WithFeatures(Handler<Cards>("wallets")), "Wallet emits no effects" },
        {
            akka => akka.WithFeatures(Handler<Wallet>("diaries")),
            "must implement IEffectHandler<String> or IEffectHandler<String, String>"
        },
        { akka => akka.WithFeatures(Handler<Cards>("diaries"), Handler<Cards>("diaries")), "it appears twice" },
    };

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _node.DisposeAsync();

    public void Dispose() => _limit.Dispose();

    [Fact, Gate]
    public async Task A_card_is_charged_and_an_operator_sees_and_drops_a_failing_effect_and_returns_stray_messages()
    {
        IReplication replication = null!;
        await _node.StartWorkerAsync(akka => akka.WithReplicationApi(_node.Port).WithFeatures(Handler<Cards>("diaries"))
            .WithActors((system, _) => { replication = system.GetReplication(); }));
        var diaries = new TypedKeyspace<string, string>(replication.Keyspace("diaries"));

        await diaries.Of("ann").SubmitAsync("call order-1 declined");
        await diaries.Of("bob").SubmitAsync("call order-2 visa");
        var poll = new Poller(_limit, intervalMs: 10);
        await poll.UntilAsync(async () => await diaries.Of("bob").QueryAsync("look") is "visa");
        Assert.Contains(Calls, call => call is { Key: "order-2", ShardKey: "bob", Attempt: 1 });

        await poll.UntilAsync(async () => (await RunAsync("status")).Contains("effects 1 (1 failing)", StringComparison.Ordinal));
        var metrics = await (await _node.SendAsync("GET /metrics")).TextAsync();
        Assert.DoesNotMatch(@"\bann\b|order-1|declined|payment required", metrics);
        var row = (await RunAsync("backlog --keyspace diaries")).Split('\n')[1];
        Assert.Matches("^effects .*'ann': effect 'order-1' .* error: HttpRequestException: payment required, payload .*declined", row);
        Assert.Equal("1\n", await RunAsync($"backlog drop effects --keyspace diaries --id {row.Split("  ")[1]}"));

        await diaries.Of("ann").SubmitAsync("times 2 tell nowhere note a");
        Assert.Contains("to is missing", await RunAsync("backlog return messages --keyspace diaries", exitCode: 2));
        Assert.Equal("2\n", await RunAsync("backlog return messages --keyspace diaries --to nowhere"));
        Assert.Equal("back-a back-a", await diaries.Of("ann").QueryAsync("look"));
        await diaries.Of("ann").SubmitAsync("tell nowhere note a");
        Assert.Equal("1\n", await RunAsync("backlog drop messages --keyspace diaries --to nowhere"));
        Assert.DoesNotContain("backlog", await RunAsync("status"));
    }

    [Theory, Gate, MemberData(nameof(Mistakes), DisableDiscoveryEnumeration = true)]
    public async Task A_wrong_registration_fails_the_start_with_one_line(Action<AkkaConfigurationBuilder> add, string line) =>
        Assert.Contains(line, (await Assert.ThrowsAsync<ConfigurationException>(() => _node.StartWorkerAsync(add))).Message);

    [Fact]
    public void A_setting_outside_its_range_is_refused_with_its_name()
    {
        var refusal = Assert.Throws<ConfigurationException>(() => Handler<Cards>("a", new() { ClaimTimeout = default }));

        Assert.Equal("the effect handler for 'a': ClaimTimeout = 00:00:00 must be from 00:00:01 to 7 days", refusal.Message);
    }

    [Fact]
    public void A_handler_whose_service_is_missing_is_refused()
    {
        using var services = new ServiceCollection().BuildServiceProvider();

        var refusal = Assert.Throws<ConfigurationException>(() => Handler<Mails>("diaries").RequireServices(services, Config.Empty));

        Assert.Contains("Mails needs a HttpClient: add one to the services", refusal.Message);
    }

    private static EffectFeature Handler<THandler>(string name, EffectSettings? settings = null) => new(typeof(THandler), name, settings);

    private async Task<string> RunAsync(string line, int exitCode = 0)
    {
        var (code, output, error) = await TestTerminal.RunAsync([.. line.Split(' '), "--at", _node.Url]);
        Assert.True(code == exitCode, $"{line}: {code} {error}");
        return output + error;
    }

    private sealed class Cards : IEffectHandler<string, string>
    {
        public Task<string?> HandleAsync(Effect<string> effect, CancellationToken cancellation)
        {
            Calls.Enqueue(effect);
            return effect.Value is "declined"
                ? throw new HttpRequestException("payment required")
                : Task.FromResult<string?>($"note {effect.Value}");
        }
    }

    private sealed class Mails(HttpClient client) : IEffectHandler<string>
    {
        public Task HandleAsync(Effect<string> effect, CancellationToken cancellation) => client.GetAsync(effect.Value, cancellation);
    }
}
