using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace Actors.Carts;

/// <summary>A shopping cart: an ordinary persistent actor of Akka.NET.</summary>
public sealed class Cart : ReceivePersistentActor
{
    private readonly List<string> _items = [];

    /// <summary>Sharding creates the actor when a message for the cart comes, and again after a restart.</summary>
    public Cart(string id)
    {
        PersistenceId = $"cart-{id}";
        Recover<Added>(added => _items.Add(added.Item));
        Command<Add>(add => Persist(new Added(add.Item), added =>
        {
            _items.Add(added.Item);
            Sender.Tell(new Contents([.. _items]));
        }));
        Command<Show>(_ => Sender.Tell(new Contents([.. _items])));
    }

    /// <inheritdoc/>
    public override string PersistenceId { get; }

    /// <summary>A message for one cart.</summary>
    public abstract record ToCart(string Id);

    /// <summary>Puts an item into the cart. The answer comes when it is stored.</summary>
    [Name("add")]
    public sealed record Add(string Id, string Item) : ToCart(Id);

    /// <summary>Asks for the contents.</summary>
    [Name("show")]
    public sealed record Show(string Id) : ToCart(Id);

    /// <summary>The answer to <see cref="Add"/> and <see cref="Show"/>.</summary>
    [Name("contents")]
    public sealed record Contents(string[] Items);

    /// <summary>The event that the journal stores.</summary>
    [Name("added")]
    public sealed record Added(string Item);

    /// <summary>Tells sharding which cart a message is for.</summary>
    public sealed class Extractor() : HashCodeMessageExtractor(maxNumberOfShards: 10)
    {
        /// <inheritdoc/>
        public override string? EntityId(object message) => (message as ToCart)?.Id;
    }
}
