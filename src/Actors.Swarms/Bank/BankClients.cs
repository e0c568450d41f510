using System.Text;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Swarms;

/// <summary>Submits transfers, holds and orders, and remembers the answers.</summary>
/// <param name="accounts">The number of accounts in the keyspace.</param>
/// <param name="groups">The other accounts.</param>
internal sealed class BankClients(Simulation simulation, int accounts, IReadOnlyList<GroupSettings> groups)
{
    public const string FullOutbox = "an outbox was full";

    private readonly SeededRandom _random = simulation.RandomFor("clients");
    private int _ids;
    private int _undoneIds;     // a restore may have undone the bookings up to this id, even if their answers come later

    /// <summary>True when no money passes between the keyspace and a group, so that each can be restored alone.</summary>
    public bool KeepsPartsApart { get; init; }

    public int Answers { get; private set; }

    /// <summary>The bookings that each later backup must have, with their receipts.</summary>
    public HashSet<Booking> Applied { get; } = [];

    public HashSet<Booking> Refused { get; } = [];

    /// <summary>Called after a restore.</summary>
    public void GoBackTo(BankAudit saved)
    {
        Applied.IntersectWith(saved.Books);
        _undoneIds = _ids;
    }

    /// <summary>Several transfers of one pair are under way together, so that their order matters.</summary>
    public Task TransferAsync(ClusterNode node)
    {
        var (from, to) = (AnyAccount(), AnyAccount());
        if (KeepsPartsApart && (BankAccount.IsGroup(from) || BankAccount.IsGroup(to)))
            to = from;
        return Task.WhenAll(Enumerable.Range(0, 1 + _random.Next(4))
            .Select(_ => SubmitAsync(node, new Booking(BookingKind.Transfer, ++_ids, from, AnyAmount(), to))));
    }

    /// <summary>A card pays for an order, so it moves no money of the bank. Several orders of one account wait together.</summary>
    public Task OrderAsync(ClusterNode node)
    {
        var account = AnyAccount();
        return Task.WhenAll(Enumerable.Range(0, 1 + _random.Next(2))
            .Select(_ => SubmitAsync(node, new Booking(BookingKind.Order, ++_ids, account, Amount: 0))));
    }

    /// <summary>Some holds are extended or released, often just when they expire.</summary>
    public async Task HoldAsync(ClusterNode node)
    {
        var hold = WithDelay(new Booking(BookingKind.Hold, ++_ids, AnyAccount(), AnyAmount()));
        await SubmitAsync(node, hold).ConfigureAwait(false);
        if (_random.Chance(0.5))
            return;
        await Task.Delay(hold.Delay * (1 - Math.Pow(_random.NextDouble(), 4)), node.Time).ConfigureAwait(false);
        var kind = _random.Chance(0.5) ? BookingKind.Extend : BookingKind.Release;
        await SubmitAsync(node, WithDelay(hold with { Kind = kind })).ConfigureAwait(false);
    }

    private async Task SubmitAsync(ClusterNode node, Booking booking)
    {
        var account = BankAccount.IsGroup(booking.Account)
            ? node.ClientOf(new GroupId(booking.Account))
            : node.Replication.FindKeyspace(BankAccount.Keyspace)!.Of(Encoding.UTF8.GetBytes(booking.Account));
        byte[] command = [(byte)TypedRequest.Command, .. JsonCodec.Default.Encode(booking)];
        var reply = await account.TrySubmitAsync(command).ConfigureAwait(false);
        if (reply.Outcome is Outcome.Overloaded && reply.Error.Contains("OutboxLimit", StringComparison.Ordinal))
            simulation.Reached(FullOutbox);
        if (reply.Outcome is not Outcome.Ok && !reply.NotApplied)
            return;
        if (reply.NotApplied)
            Refused.Add(booking);
        else if (booking.Id > _undoneIds)
            Applied.Add(booking with { Receipt = JsonCodec.Default.Decode<int>(reply.Payload.Span) });
        Answers++;
    }

    private Booking WithDelay(Booking booking)
    {
        var delay = TimeSpan.FromMilliseconds(_random.Next(3_000));
        return booking with { Delay = delay, NotBefore = simulation.Now + delay };
    }

    private int AnyAmount() => 1 + _random.Next(BankAccount.Limit / 3);

    private string AnyAccount() => _random.Chance(0.2) ? groups[_random.Next(groups.Count)].Id.Value : $"{_random.Next(accounts)}";
}
