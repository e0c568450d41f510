using Actors;
using Actors.Replication;
using Actors.Typed;

namespace AppNamespace;

public sealed record CartsWith(string Item) : IQuery<long>;

/// <summary>A replicated read model: how many carts hold each item. It counts each event exactly once.</summary>
[KeepsNoPersonalData]       // a read model with data of a person must handle EntityErased instead
[StateMachineName("demand")]        // backups have this name, so you can rename the class
public sealed class Demand : StateMachine<ItemAdded, long>, IProjection<Cart, ItemAdded>, IAnswers<CartsWith, long>
{
    // Only the leader runs Apply, and the other nodes store its changes. So a release may change the logic.
    protected override bool RunsOnce => true;

    private StateDictionary<string, long> Carts => Dictionary<string, long>("carts");

    public ItemAdded? CommandOf(ProjectedEvent change) => change.Event as ItemAdded;

    public long Answer(CartsWith query) => Carts.GetValueOrDefault(query.Item);

    protected override long Apply(ItemAdded command) => Carts[command.Item] = Carts.GetValueOrDefault(command.Item) + 1;
}
