using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Application.Tests;

/// <summary>An application that catches nothing, as the template. Its arguments are settings.</summary>
internal static class CarelessProgram
{
    public const string Command = "careless";
    public const string WithBug = "WithBug=true";

    public static Task RunAsync(string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { Args = settings, EnvironmentName = "Production" });
        builder.AddActors("diary", all => all.AddEntity<Diary>("diaries").ConfigureAkka(_ =>
        {
            if (settings.Contains(WithBug))
                throw new InvalidOperationException("a bug");
        }));
        builder.Services.AddSingleton(new Signature("!"));
        return builder.Build().RunAsync();
    }

    /// <summary>Runs it in a process of its own, until that ends.</summary>
    public static async Task<(int ExitCode, string Output, string Error)> EndOfAsync(string program, string folder, string[] settings)
    {
        var start = new ProcessStartInfo(Environment.ProcessPath!, ["exec", program, Command, .. settings])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder,
        };
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(3 * DiaryApp.Patience);
        using var kill = limit.Token.Register(process.Kill);
        var printed = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, printed[0], printed[1].Trim());
    }
}
