using Actors.Typed;

namespace Actors.Prices;

[Name("price-raised")] public sealed record PriceRaised(long Cents);

/// <summary>The invalidation is an effect, so a crash after the write cannot lose it.</summary>
public sealed class Product : Entity<long, Invalidated>.WithEvents<PriceRaised>,
    IProduct, IHandles<RaisePrice, long>, IHandles<GetPrice, long>
{
    public long Handle(GetPrice request) => State;

    public long Handle(RaisePrice request)
    {
        Record(new PriceRaised(request.Cents));
        Emit(new Invalidated(Id));
        return State;
    }

    protected override long Apply(long state, PriceRaised change) => state + change.Cents;
}

public sealed class Invalidations(Topic<Invalidated> topic) : IEffectHandler<Invalidated>
{
    public Task HandleAsync(Effect<Invalidated> effect, CancellationToken cancellation) => topic.PublishAsync(effect.Value, cancellation);
}
