using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Configuration;

namespace Actors.Application.Tests.Erasing;

/// <summary>What a program with erasures demands of its projections, and the context that they pass on.</summary>
[Gate]
public sealed class ErasureProjectionTests : ErasureTest
{
    [Theory]
    [InlineData("typed", "erases: handle EntityErased, or mark Careless with [KeepsNoPersonalData]")]
    [InlineData("all", "set ReadsErasures in its settings")]
    [InlineData("tag", "an erasure has no tag")]
    public async Task A_program_does_not_start_with_a_projection_that_would_keep_erased_data(string kind, string advice)
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => Cluster.StartNodeAsync(app => Declare(kind is "typed"
            ? app.AddProjection<Careless>("careless")
            : app.AddProjection<Gazette>("careless", kind is "tag" ? Source.Tag("moves") : Source.All))));

        Assert.Contains("the projection 'careless' would keep what Resident erases", refusal.Message);
        Assert.Contains(advice, refusal.Message);
    }

    [Fact]
    public async Task A_bound_below_ten_seconds_is_refused()
    {
        Hocon = "actors.erase-within = 7 s";

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => Cluster.StartNodeAsync(Declare));

        Assert.Contains("actors.erase-within must be from 10 s", refusal.Message);
    }

    [Fact]
    public async Task The_context_of_a_request_reaches_what_projections_ask_and_emit_for_its_event()
    {
        var node = await Cluster.StartNodeAsync(app => Declare(app
            .AddProjection<Asker>("asker").AddProjection<Emitter>("emitter").AddEffectHandler<Listener>("emitter")
            .AddProjection<OfOffices>("of-offices")));
        await ResidentAt(node).Ask(new Relocate("first"));
        await Eventually.TrueAsync("both have run", () => Street.Seen.Count == 2);

        foreach (var user in new[] { "u1", null, "u2" })
        {
            using (CallerContext.Of("user", user).Enter())
                await ResidentAt(node).Ask(new Relocate("next"));
        }

        await Eventually.TrueAsync("both have run again", () => Street.Seen.Count == 8);
        Assert.Equal(["ask by ", "ask by u1", "ask by ", "ask by u2"], Street.Seen.Where(line => line[0] == 'a'));
        Assert.Equal(["effect by ", "effect by u1", "effect by ", "effect by u2"], Street.Seen.Where(line => line[0] == 'e'));
    }

    private sealed class Careless : AtLeastOnceProjection<Resident>
    {
        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation) => Task.CompletedTask;
    }

    /// <summary>It needs no declaration, because no office is erased.</summary>
    private sealed class OfOffices : AtLeastOnceProjection<PostOffice>
    {
        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation) => Task.CompletedTask;
    }

    [KeepsNoPersonalData]
    private sealed class Asker(Entities<PostOffice> offices) : AtLeastOnceProjection<Resident>
    {
        protected override Task HandleAsync(ProjectedEvent change, CancellationToken cancellation) =>
            offices["near"].Ask(new Stamp(""), cancellation);
    }

    [KeepsNoPersonalData]
    private sealed class Emitter : StateMachine<PostCard, bool, PostCard>, IProjection<Resident, PostCard>
    {
        public PostCard CommandOf(ProjectedEvent change) => new("");

        protected override bool Apply(PostCard command)
        {
            Emit(command);
            return true;
        }
    }

    private sealed class Listener(Street street) : IEffectHandler<PostCard>
    {
        public Task HandleAsync(Effect<PostCard> effect, CancellationToken cancellation)
        {
            street.Seen.Enqueue($"effect by {CallerContext.Current["user"]}");
            return Task.CompletedTask;
        }
    }
}
