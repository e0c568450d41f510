using Akka.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests.NewAkka;

/// <summary>A node of <see cref="RenamedAkkaTests"/>. Its arguments are settings. It prints how its start went, and ends.</summary>
internal static class RenamedAkkaNode
{
    public const string Command = "renamed-akka";
    public const string WithoutEntities = "WithoutEntities=true";

    public static async Task RunAsync(string[] settings)
    {
        var hasEntities = !settings.Contains(WithoutEntities);
        await using var app = new DiaryApp("Production", settings, builder =>
            builder.AddActors("diary", all => _ = hasEntities ? all.AddEntity<Diary>("diaries") : all));
        if (await Record.ExceptionAsync(app.StartAsync) is { } refusal)
        {
            Console.WriteLine(refusal is ConfigurationException ? $"refused: {refusal.Message}" : $"{refusal}");
            return;
        }

        var checks = app.Get<HealthCheckService>();
        await Eventually.TrueAsync("all other checks are healthy", async () =>
            (await checks.CheckHealthAsync(check => check.Name != "akka-internals")).Status is HealthStatus.Healthy);
        if (hasEntities)
            Console.WriteLine($"stored: {Assert.Single(await app["1"].Ask(new Write("hello"), DiaryApp.Patience))}");
        var check = await MixedCluster.HealthAsync(app, "akka-internals");
        Console.WriteLine($"{check.Status}: {check.Description}");
        foreach (var (_, text) in app.Log.Where(line => line.Level >= LogLevel.Warning))
            Console.WriteLine($"logged: {text}");
    }
}
