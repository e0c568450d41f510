using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Hosting;
using Akka.Persistence.Query;
using Microsoft.AspNetCore.Builder;

namespace Actors.Cluster.Tests;

/// <summary>An application with entities, timers and a projection. It also compiles against release 0.4.0.</summary>
internal static partial class ClubProgram
{
    public static Task RunAsync(string[] arguments) => Build<Member>(arguments, version: 1, declare: _ => { }).RunAsync();

    /// <param name="version">Akka gives a free shard to a member with the highest version.</param>
    public static WebApplication Build<TMember>(string[] arguments, int version, Action<ActorsBuilder> declare) where TMember : Member
    {
        var builder = WebApplication.CreateBuilder([.. arguments, "--Logging:LogLevel:Microsoft=Warning"]);
        builder.AddActors("club", club => declare(club
            .AddEntity<TMember>("members", shards: 12)
            .AddProjection<LineCount>("lines")
            .ConfigureAkka(akka => akka.AddHocon($"akka.cluster.app-version = \"{version}.0.0\"", HoconAddMode.Prepend))));
        var app = builder.Build();
        app.MapGet("/members/{id}", (string id, Entities<TMember> members) => members[id].Ask(new GetLines()));
        app.MapPost("/members/{id}/{text}", (string id, string text, int? delay, Entities<TMember> members) =>
            members[id].Ask(new AddLine(text, delay ?? 0), token: text));
        app.MapPost("/watches/{id}/{text}", (string id, string text, Entities<TMember> members) => members[id].Ask(new Await(text)));
        app.MapGet("/lines", (TypedGroup<LineAdded, long> count) => count.QueryAsync(new CountLines()));
        return app;
    }

    /// <param name="Delay">In seconds, until a timer adds a second line.</param>
    [Name("club-add")] internal sealed record AddLine(string Text, int Delay) : IRequest<Diary>;

    /// <summary>A timer looks for this line each second, and adds a line of its own when it is there.</summary>
    [Name("club-await")] internal sealed record Await(string Text) : IRequest<Diary>;

    [Name("club-get")] internal sealed record GetLines : IRequest<Diary>;

    [Name("club-echo")] internal sealed record Echo(string Text);

    [Name("club-added")] internal sealed record LineAdded(string Text);

    [Name("club-diary")] internal sealed record Diary(string[] Lines);

    internal sealed record CountLines : IQuery<long>;

    internal class Member : Entity<Diary>, IHandles<AddLine, Diary>, IHandles<GetLines, Diary>, IHandles<Await, Diary>, IHandles<Echo>
    {
        protected override Diary Initial => new([]);

        public Diary Handle(GetLines request) => State;

        public Diary Handle(AddLine request)
        {
            Record(new LineAdded(request.Text));
            Schedule(request.Text, TimeSpan.FromSeconds(request.Delay), new Echo(request.Text));
            return State;
        }

        public Diary Handle(Await request)
        {
            if (State.Lines.Contains(request.Text))
                Record(new LineAdded($"{request.Text} seen"));
            else
                Schedule("watch", TimeSpan.FromSeconds(1), request);
            return State;
        }

        public void Handle(Echo message) => Record(new LineAdded($"{message.Text} again"));

        protected override Diary Apply(Diary state, object change) => new([.. state.Lines, ((LineAdded)change).Text]);
    }

    private sealed partial class LineCount : StateMachine<LineAdded, long>, IProjection<LineAdded>, IAnswers<CountLines, long>
    {
        // The cast fails on the mark of an erasure, which this kind of projection must never get.
        public LineAdded CommandOf(EventEnvelope envelope) => (LineAdded)envelope.Event;

        public long Answer(CountLines query) => Counter("lines").Value;

        protected override long Apply(LineAdded command) => Counter("lines").Add(1);
    }
}
