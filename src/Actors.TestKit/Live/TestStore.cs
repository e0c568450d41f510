using Actors.Hosting;
using Actors.Membership;
using Actors.Storage;

namespace Actors.TestKit;

/// <summary>The data of a <see cref="TestNode"/>. Give it to two hosts, one after the other, to test a restart.</summary>
public sealed class TestStore
{
    internal NodeStore Store { get; } = new(new InMemoryStore(), Incarnation.Draw(Random.Shared));
}
