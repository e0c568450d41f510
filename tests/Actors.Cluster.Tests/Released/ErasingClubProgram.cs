using Actors.Replication.Operations;
using Actors.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using static Actors.Cluster.Tests.ClubProgram;

namespace Actors.Cluster.Tests;

/// <summary>The next release of <see cref="ClubProgram"/>. It adds contexts, an erasure and a projection of entities.</summary>
internal static class ErasingClubProgram
{
    public static Task RunAsync(string[] arguments)
    {
        var app = Build<ErasingMember>(arguments, version: 2, club => club.AddProjection<Authors>("authors"));
        app.UseCallerContext(http => CallerContext.Of("user", http.Request.Query["user"]));
        app.MapDelete("/members/{id}", EraseAsync);
        app.MapGet("/authors/{id}", (string id, TypedGroup<Signed, bool> authors) => authors.QueryAsync(new AuthorsOf(id)));
        return app.RunAsync();
    }

    // Outside development, the default answer leaves the reason out.
    private static async Task<IResult> EraseAsync(string id, Entities<ErasingMember> members)
    {
        try
        {
            return Results.Ok(await members[id].Ask(new Leave()));
        }
        catch (OperationFailedException e) when (e.NotApplied)
        {
            return Results.Text(e.Message, statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }

    [Name("club-leave")] private sealed record Leave : IRequest<Diary>;

    /// <param name="Line">Null for an erasure.</param>
    private sealed record Signed(string Id, string? Line);

    private sealed record AuthorsOf(string Id) : IQuery<string[]>;

    private sealed class ErasingMember : Member, IHandles<Leave, Diary>
    {
        public Diary Handle(Leave request)
        {
            Erase();
            return State;
        }
    }

    private sealed class Authors : StateMachine<Signed, bool>, IProjection<ErasingMember, Signed>, IAnswers<AuthorsOf, string[]>
    {
        public Signed CommandOf(ProjectedEvent change) => change.Event is EntityErased
            ? new(change.EntityId, Line: null)
            : new(change.EntityId, $"{((LineAdded)change.Event).Text} by {change.Context["user"] ?? "nobody"}");

        public string[] Answer(AuthorsOf query) => [.. List<string>(query.Id)];

        protected override bool Apply(Signed command)
        {
            if (command.Line is null)
                List<string>(command.Id).Clear();
            else
                List<string>(command.Id).Add(command.Line);
            return true;
        }
    }
}

// The earlier release lacks this attribute, and compiles only the other file.
internal static partial class ClubProgram
{
    [KeepsNoPersonalData]
    private sealed partial class LineCount;
}
