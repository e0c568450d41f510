using System.Text.Json.Serialization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace AppNamespace;

/// <summary>Nodes and the journal know each type by its name here. Keep these names, and rename the classes as you like.</summary>
[JsonDerivedType(typeof(AddItem), "add-item")]
[JsonDerivedType(typeof(GetItems), "get-items")]
[JsonDerivedType(typeof(CartItems), "cart-items")]
[JsonDerivedType(typeof(ItemAdded), "item-added")]
public interface ICartMessage;

public abstract record CartCommand(string CartId) : ICartMessage;

/// <summary>A cart holds each item once, so a client may repeat this command.</summary>
public sealed record AddItem(string CartId, string Item) : CartCommand(CartId);

public sealed record GetItems(string CartId) : CartCommand(CartId);

public sealed record CartItems(string[] Items) : ICartMessage;

/// <summary>The journal stores this event as JSON, so keep the names of its properties.</summary>
public sealed record ItemAdded(string Item) : ICartMessage;

/// <summary>Sharding runs each cart on one node, and starts it from its events.</summary>
public sealed class Cart : ReceivePersistentActor
{
    private readonly List<string> _items = [];

    public Cart(string id)
    {
        PersistenceId = $"cart-{id}";
        Recover<ItemAdded>(Apply);
        Command<GetItems>(_ => Reply());
        Command<AddItem>(add => _items.Contains(add.Item), _ => Reply());
        Command<AddItem>(add => Persist(new ItemAdded(add.Item), added =>
        {
            Apply(added);
            Reply();
        }));
    }

    public static IMessageExtractor Extractor { get; } =
        HashCodeMessageExtractor.Create(maxNumberOfShards: 50, message => (message as CartCommand)?.CartId);

    public override string PersistenceId { get; }

    private void Apply(ItemAdded added) => _items.Add(added.Item);

    private void Reply() => Sender.Tell(new CartItems([.. _items]));
}
