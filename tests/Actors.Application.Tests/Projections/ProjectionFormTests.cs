using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Configuration;
using Akka.Persistence.Query;

namespace Actors.Application.Tests.Durable;

public sealed class ProjectionFormTests
{
    [Fact]
    public void A_class_with_two_typed_projections_compiles_and_is_refused_with_what_helps()
    {
        var refusal = Assert.Throws<ConfigurationException>(() => new ProjectionFeature<OfTwoClasses>("both", Source.All, settings: null));

        Assert.Equal(
            "OfTwoClasses is IProjection<Letter, String> and IProjection<Notebook, String>, but a projection is only one of them: "
            + "write a class for each, or read the events of all classes with IProjection<TCommand>",
            refusal.Message);
    }

    [Fact]
    public void A_class_with_only_the_common_interface_is_refused()
    {
        var refusal = Assert.Throws<ConfigurationException>(() => new ProjectionFeature<Bare>("bare", Source.All, settings: null));

        Assert.StartsWith("Bare is no projection: implement IProjection<TCommand>", refusal.Message);
    }

    [Fact]
    public void A_state_machine_with_effects_must_keep_the_order_of_commits()
    {
        var settings = new ProjectionSettings { Order = EventOrder.PerId };

        var refusal = Assert.Throws<ConfigurationException>(() => new ProjectionFeature<Emitter>("mails", Source.All, settings));

        Assert.Equal("projection 'mails': a state machine with messages or effects needs Order = Commits", refusal.Message);
    }

    private abstract class Letter : Entity<int>;

    private sealed class Bare : IProjection;

    private sealed class OfTwoClasses : StateMachine<string, long>, IProjection<Notebook, string>, IProjection<Letter, string>
    {
        public string CommandOf(ProjectedEvent change) => change.EntityId;

        protected override long Apply(string command) => Counter(command).Add(1);
    }

    private sealed class Emitter : StateMachine<string, long, string>, IProjection<string>
    {
        public string CommandOf(EventEnvelope envelope) => envelope.PersistenceId;

        protected override long Apply(string command) => Counter(command).Add(1);
    }
}
