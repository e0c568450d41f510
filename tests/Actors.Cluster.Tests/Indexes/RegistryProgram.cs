using Akka.Hosting;
using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

/// <summary>An application with accounts. Against the last release, it compiles without its indexes and its transaction.</summary>
internal static class RegistryProgram
{
    public static Task RunAsync(string[] arguments) => Build(arguments).RunAsync();

    public static WebApplication Build(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        var groups = $"akka.persistence.journal.replicated.groups = {builder.Configuration["groups"]}";
        builder.AddActors("registry", registry => registry
            .AddEntity<Account>("accounts", shards: 12).AddEntity<Purse>("purses", shards: 12)
            .ConfigureAkka(akka => akka.AddHocon(groups, HoconAddMode.Prepend)));
        var app = builder.Build();
        app.MapPut("/accounts/{id}/{mail}/{city}", (string id, string mail, string city, long? cents, Entities<Account> accounts) =>
            accounts[id].Ask(new Profile(mail, city, cents ?? 0)));
        app.MapGet("/purses/{id}", async (string id, Entities<Purse> purses) => (await purses[id].Ask(new ShowPurse())).Cents);
#if !RELEASED
        app.MapPut("/purses/{id}/{to}", (string id, string to, Entities<Purse> purses) =>
            purses[id].Ask(new Pass(to), TimeSpan.FromSeconds(2)));
        app.MapGet("/cities/{city}", async (string city, EntityIndex<ByCity> accounts) =>
            (await accounts.Where(row => row.City == city).PageAsync(1_000)).Items.Select(item => item.Id));
#endif
        return app;
    }

    [Name("registry-profile")] internal sealed record Profile(string Mail = "", string City = "", long Cents = 0) : IRequest<Profile>;

#if !RELEASED
    [Name("registry-by-mail"), UniqueIndex] internal sealed record ByMail([IndexKey] string Mail);

    [Name("registry-by-city")] internal sealed record ByCity([IndexKey] string City, [IndexKey(Descending = true), Summed] long Cents);
#endif

    [Name("registry-coins")] internal sealed record Coins(long Cents = 0) : IRequest<Coins>;

    [Name("registry-show-purse")] internal sealed record ShowPurse : IRequest<Coins>;

    [Name("registry-pass")] internal sealed record Pass(string To) : IRequest<Coins>;

#if RELEASED
    internal sealed class Purse : Entity<Coins>,
#else
    internal sealed class Purse(Entities<Purse> purses) : Entity<Coins>, IHandlesAsync<Pass, Coins>,
#endif
        IHandles<Coins, Coins>, IHandles<ShowPurse, Coins>
    {
#if !RELEASED
        [Transactional]
        public async Task<Coins> HandleAsync(Pass request)
        {
            await purses[request.To].Ask(new Coins(1));
            return Handle(new Coins(-1));
        }

#endif
        public Coins Handle(ShowPurse request) => State;

        public Coins Handle(Coins request)
        {
            Record(request);
            return State;
        }

        protected override Coins Apply(Coins state, object change) => new(state.Cents + ((Coins)change).Cents);
    }

    internal sealed class Account : Entity<Profile>,
#if !RELEASED
        IIndexes<Profile, ByMail>, IIndexes<Profile, ByCity>,
#endif
        IHandles<Profile, Profile>
    {
#if !RELEASED
        public static void Index(Profile state, ICollection<ByMail> rows) => rows.Add(new(state.Mail.ToUpperInvariant()));

        public static void Index(Profile state, ICollection<ByCity> rows) => rows.Add(new(state.City, state.Cents));
#endif

        public Profile Handle(Profile request)
        {
            Record(request);
            return State;
        }

        protected override Profile Apply(Profile state, object change) => (Profile)change;
    }
}
