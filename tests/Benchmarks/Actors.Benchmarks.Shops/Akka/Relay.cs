using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

[Name("baton")] public sealed record Baton(string Team, int Hop, DateTimeOffset Until) : IRequest<Hops>;

[Name("count-hops")] public sealed record CountHops : IRequest<Hops>;

[Name("hops")] public sealed record Hops(long Count = 0);

/// <summary>The entities of a team pass one message around, and each stores an event for it.</summary>
public sealed class Relay : Entity<Hops>, IHandles<Baton, Hops>, IHandles<CountHops, Hops>
{
    private const int TeamSize = 12;

    /// <summary>The hops of all teams in a second. Without <paramref name="sends"/>, each is an ask of the caller.</summary>
    public static async Task<double> RunAsync(Entities<Relay> relays, int teams, int seconds, bool sends)
    {
        var names = Enumerable.Range(0, teams).Select(_ => $"{Guid.NewGuid():N}").ToList();
        var all = names.SelectMany(team => Enumerable.Range(0, TeamSize).Select(hop => relays[IdOf(team, hop)])).ToList();
        await Task.WhenAll(all.Select(relay => relay.Ask(new CountHops())));
        var until = DateTimeOffset.UtcNow.AddSeconds(seconds);
        var time = Stopwatch.StartNew();
        await Task.WhenAll(names.Select(team => sends ? relays[IdOf(team, 0)].Ask(new Baton(team, Hop: 0, until)) : AskAroundAsync(team)));
        await Task.Delay(TimeSpan.FromSeconds(seconds + 1) - time.Elapsed);
        return (double)(await Task.WhenAll(all.Select(relay => relay.Ask(new CountHops())))).Sum(hops => hops.Count) / seconds;

        async Task AskAroundAsync(string team)
        {
            for (var hop = 0; DateTimeOffset.UtcNow < until; hop++)
                await relays[IdOf(team, hop)].Ask(new Baton(team, hop, Until: default));
        }
    }

    public Hops Handle(CountHops request) => State;

    public Hops Handle(Baton request)
    {
        Record(new Hops(1));
        if (DateTimeOffset.UtcNow < request.Until)
            Send<Relay>(IdOf(request.Team, request.Hop + 1), request with { Hop = request.Hop + 1 });
        return State;
    }

    protected override Hops Apply(Hops state, object change) => new(state.Count + 1);

    private static string IdOf(string team, int hop) => $"{team}-{hop % TeamSize}";
}
