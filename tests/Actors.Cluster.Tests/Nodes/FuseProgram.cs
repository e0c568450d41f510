using Actors.Replication.Operations;
using Actors.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Cluster.Tests;

/// <summary>A web application with calls that overflow the stack, hang or never end. It counts all other commands.</summary>
internal static class FuseProgram
{
    public static async Task RunAsync(string[] arguments)
    {
        await using var app = WebProgram.Build(arguments, options => options.AddKeyspace<Fuse, string, long>("fuses"));
        app.MapPost("/{command}", (string command) =>
            app.Services.GetRequiredService<TypedKeyspace<string, long>>().Of("f1").SubmitAsync(command));
        app.MapGet("/query/{query}", (string query) => AskAsync(app.Services.GetRequiredService<TypedKeyspace<string, long>>(), query));
        await app.RunAsync();
    }

    private static async Task<string> AskAsync(TypedKeyspace<string, long> fuses, string query)
    {
        try
        {
            return $"{await fuses.Of("f1").QueryAsync(query)}";
        }
        catch (OperationFailedException e)
        {
            return $"{e.Outcome}: {e.Message}";
        }
    }

    private sealed class Fuse : MessagingStateMachine<string, long>
    {
        protected override bool RunsOnce => true;

        protected override long Apply(string command)
        {
            switch (command.Split('-'))
            {
                case ["later", var bug]: Schedule(bug, TimeSpan.FromSeconds(2), bug); break;
                case ["overflow"]: return Apply(command) + 1;
                case ["endless"]: SpinWait.SpinUntil(() => Counter("commands").Value < 0); break;
                case ["hang"]: Thread.Sleep(Timeout.Infinite); break;
            }

            return Counter("commands").Add(1);
        }
    }
}
