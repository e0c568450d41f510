using Actors.Persistence.Projections;
using Actors.Typed;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

/// <summary>Counts events. The empty command asks for their number.</summary>
internal sealed class EventCounter : StateMachine<string, long>, IProjection<string>
{
    public const string Ask = "";

    public string? CommandOf(EventEnvelope envelope) => "count";

    protected override long Apply(string command) => command == Ask ? Counter("events").Value : Counter("events").Add(1);
}
