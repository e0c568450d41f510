using JasperFx;
using Marten;
using Marten.Exceptions;

namespace Actors.Benchmarks.Shops;

public sealed record Booked(long Cents);

public sealed class Account
{
    public string Id { get; set; } = "";

    public long Cents { get; set; }

    public void Apply(Booked booked) => Cents += booked.Cents;
}

/// <summary>It locks both streams in the order of their ids. Optimistic attempts would end in deadlocks on few accounts.</summary>
internal sealed class MartenAccounts(IDocumentStore store) : IAccounts
{
    public async Task TransferAsync(string from, string to, bool readsPrice)
    {
        while (true)
        {
            try
            {
                await AttemptAsync(from, to, readsPrice);
                return;
            }
            catch (Exception e) when (e is ConcurrencyException or ExistingStreamIdCollisionException or StreamLockedException)
            {
                // Another transfer has begun the stream, which had no row to lock.
            }
        }
    }

    public async Task<long> BalanceAsync(string id)
    {
        await using var session = store.QuerySession();
        return (await session.LoadAsync<Account>(id))?.Cents ?? 0;
    }

    private async Task AttemptAsync(string from, string to, bool readsPrice)
    {
        await using var session = store.LightweightSession();
        var cents = 1 + (readsPrice ? (await session.LoadAsync<Account>("prices"))?.Cents ?? 0 : 0);
        foreach (var id in new[] { from, to }.Order(StringComparer.Ordinal))
        {
            var stream = await session.Events.FetchForExclusiveWriting<Account>(id);
            stream.AppendOne(new Booked(id == to ? cents : -cents));
        }

        await session.SaveChangesAsync();
    }
}
