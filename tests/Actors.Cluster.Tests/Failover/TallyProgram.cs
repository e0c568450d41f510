using Akka.Actor;
using Akka.Persistence;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Actors.Cluster.Tests.Failover;

/// <summary>An application with default settings. Its entities count commands that arrive at most once.</summary>
internal static class TallyProgram
{
    /// <summary>The status for a command that an entity has had in its mailbox, and has dropped.</summary>
    public const int Dropped = StatusCodes.Status410Gone;

    public static Task RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        builder.AddActors("app", app => app.AddEntity<Tally>("tallies"));
        var web = builder.Build();
        web.MapGet("/tallies/{id}", (string id, Entities<Tally> tallies) => tallies[id].AskRepeating(new ReadTally()));
        web.MapPost("/tallies/{id}", async (string id, Entities<Tally> tallies) =>
        {
            try
            {
                return Results.Ok(await tallies[id].Ask(new RaiseTally()));
            }
            catch (EntityFailedException)
            {
                return Results.StatusCode(Dropped);
            }
        });
        return web.RunAsync();
    }

    [Name("raise-tally")]
    private sealed record RaiseTally : IRequest<long>;

    [Name("read-tally")]
    private sealed record ReadTally : IRequest<long>;

    [Name("tally-raised")]
    private sealed record TallyRaised;

    private sealed class Tally : ReceivePersistentActor
    {
        public Tally(string id)
        {
            PersistenceId = $"tally-{id}";
            RecoverAny(_ => { });
            Command<RaiseTally>(_ => Persist(new TallyRaised(), _ => Sender.Tell(LastSequenceNr)));
            Command<ReadTally>(_ => Sender.Tell(LastSequenceNr));
        }

        public override string PersistenceId { get; }
    }
}
