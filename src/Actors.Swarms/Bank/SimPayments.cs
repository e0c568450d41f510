using Actors.Clustering;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed;
using Akka.Event;

namespace Actors.Swarms;

/// <summary>A payment service outside the cluster. It fails, hangs and loses answers, and it outlives each restore.</summary>
/// <remarks>It charges once for each id of an effect. So an order that gets a second id is charged twice.</remarks>
internal sealed class SimPayments
{
    private const string Repeated = "a charge was repeated";
    private const string Renewed = "a call outlasted its first claim";
    private const string Cancelled = "a call was cancelled";

    private static readonly EffectSettings Settings = new()
    {
        MaxConcurrency = 4,
        CallTimeout = TimeSpan.FromSeconds(4),
        ClaimTimeout = TimeSpan.FromSeconds(2),
        RetryAfter = TimeSpan.FromMilliseconds(50),
        MaxRetryAfter = TimeSpan.FromSeconds(1),
    };

    private readonly Simulation _simulation;
    private readonly SeededRandom _random;
    private readonly Dictionary<UInt128, int> _orders = [];

    public SimPayments(Simulation simulation)
    {
        (_simulation, _random) = (simulation, simulation.RandomFor("payments"));
        foreach (var name in (string[])[Repeated, Renewed, Cancelled])
            simulation.Sometimes(name);
    }

    /// <summary>The order of each charge.</summary>
    public IEnumerable<int> Charges => _orders.Values;

    public void AddTo(DiskNode node, string name) =>
        node.AddEffectHandler(name, Settings, (offer, cancellation) => ChargeAsync(offer, node.Time, cancellation), NoLogger.Instance);

    private async Task<byte[]> ChargeAsync(EffectOffer offer, TimeProvider time, CancellationToken cancellation)
    {
        var order = JsonCodec.Default.Decode<Booking>(offer.Value);
        if (offer.Key != $"{order.Id}" || _orders.GetValueOrDefault(offer.Id, order.Id) != order.Id)
            _simulation.After(TimeSpan.Zero, () => _simulation.Fail("An Effect Has Its Own Id And Key", $"{order} came as {offer}"));
        if (_random.Chance(0.1))
            throw new IOException("the service is away");
        if (!_orders.TryAdd(offer.Id, order.Id))
            _simulation.Reached(Repeated);

        using var link = cancellation.Register(() => _simulation.Reached(Cancelled));
        var seconds = _random.Chance(0.9) ? _random.NextDouble() / 5 : 2 + (_random.NextDouble() * 3);
        await Task.Delay(TimeSpan.FromSeconds(seconds), time, CancellationToken.None).ConfigureAwait(false);
        if (seconds > 2 && !cancellation.IsCancellationRequested)
            _simulation.Reached(Renewed);
        return _random.Chance(0.1)
            ? throw new IOException("the answer was lost")
            : JsonCodec.Default.Encode(order with { Kind = BookingKind.Charged });
    }
}
