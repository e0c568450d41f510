using Akka.Hosting;
using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

/// <summary>An application with accounts. Against the last release, it compiles without its indexes.</summary>
internal static class RegistryProgram
{
    public static Task RunAsync(string[] arguments) => Build(arguments).RunAsync();

    public static WebApplication Build(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        var groups = $"akka.persistence.journal.replicated.groups = {builder.Configuration["groups"]}";
        builder.AddActors("registry", registry =>
            registry.AddEntity<Account>("accounts", shards: 12).ConfigureAkka(akka => akka.AddHocon(groups, HoconAddMode.Prepend)));
        var app = builder.Build();
        app.MapPut("/accounts/{id}/{mail}/{city}", (string id, string mail, string city, long? cents, Entities<Account> accounts) =>
            accounts[id].Ask(new Profile(mail, city, cents ?? 0)));
#if !RELEASED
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
