using Actors.SimulatedBank;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cluster.Tests;

/// <summary>An application whose transactions append to lists.</summary>
internal static class ListsProgram
{
    public static Task RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        var groups = $"akka.persistence.journal.replicated.groups = {builder.Configuration["groups"]}";
        builder.AddActors("lists", all => Lists.AddTo(all).ConfigureAkka(akka => akka.AddHocon(groups, HoconAddMode.Prepend)));
        builder.Services.AddSingleton<Lists>();
        var app = builder.Build();
        app.MapGet("/", () => "lists");
        app.MapPost("/visits/{manner}", (Manner manner, Visit root, Lists lists) => lists.RunAsync(root, manner));
        app.MapGet("/lists/{name}", async (string name, Lists lists) => (await lists[name].Ask(new ShowNumbers())).Numbers);
        return app.RunAsync();
    }
}
