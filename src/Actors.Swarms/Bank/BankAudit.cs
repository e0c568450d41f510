using System.Buffers.Binary;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed;
using Actors.Typed.Messaging;
using Outgoing = Actors.Typed.Messaging.Channel;

namespace Actors.Swarms;

/// <summary>Checks the whole bank at one moment. It reads a backup, which has the books and the rows of messages and timers.</summary>
internal sealed class BankAudit
{
    private readonly Simulation _simulation;
    private readonly long _balances;
    private readonly List<int> _waitingOrders = [];
    private readonly List<UInt128> _received = [];

    public BankAudit(Simulation simulation, SimBucket bucket, string backup)
    {
        (_simulation, Backup) = (simulation, backup);
        foreach (var (part, stored, value) in bucket.RowsOf(backup))
        {
            var key = stored.AsSpan(part.Order?.SpaceLengthIn(stored) ?? 0);
            if (RowKeys.KindOf(key) is RowKind.Message or RowKind.Timer && WaitingRow.Decode(value) is var row)
                Waiting.Add((JsonCodec.Default.Decode<Booking>(row.Command.Span), row));
            else if (RowKeys.KindOf(key) is RowKind.PausedEffects or RowKind.EffectHead)
                Effects.Add(WaitingRow.MarkOf(value)!.Value);
            else if (RowKeys.KindOf(key) is RowKind.EffectNote)
                _waitingOrders.Add(int.Parse(EffectNote.Decode(value).Key!, null));
            else if (RowKeys.KindOf(key) is RowKind.Channel)
                Channels.Add(Outgoing.Decode(value));
            else if (RowKeys.KindOf(key) is RowKind.Received or RowKind.Refusal)
                _received.Add(BitConverter.ToUInt128(key[RowKeys.All(RowKind.Received).From.Length..]));
            else if (key[0] is (byte)CellKind.Counter)
                _balances += BinaryPrimitives.ReadInt64BigEndian(value);
            else if (key[0] is (byte)CellKind.List && value.Length > sizeof(long))
                Books.Add(JsonCodec.Default.Decode<Booking>(value));
        }
    }

    public string Backup { get; }

    /// <summary>The bookings of each account in their order.</summary>
    public List<Booking> Books { get; } = [];

    public List<(Booking Command, WaitingRow Row)> Waiting { get; } = [];

    /// <summary>One mark for each account with waiting effects.</summary>
    public List<BacklogMark> Effects { get; } = [];

    public List<Outgoing> Channels { get; } = [];

    public int Messages => Waiting.Count(each => each.Row.List is BacklogList.Messages);

    /// <summary>The messages that their targets have applied, and that still wait at their senders.</summary>
    public int Unconfirmed => Waiting.Select(each => each.Command).Intersect(Of(BookingKind.Credit).Select(CommandOf)).Count();

    /// <param name="applied">The bookings that were known before the backup began.</param>
    public void Check(IEnumerable<Booking> applied, IEnumerable<Booking> refused, SimPayments payments)
    {
        Forbid("No Booking Is Lost", applied.Except(Books));
        Forbid("A Refused Command Leaves Nothing", refused.Intersect(Books.Select(CommandOf)));
        Forbid("Nothing Waits For An Operator", Waiting.Where(each => each.Row.List is BacklogList.Paused or BacklogList.Parked));
        var begun = Of(BookingKind.Transfer, BookingKind.Hold, BookingKind.Order).Select(IdOf);
        Forbid("Only Committed Commands Send", Books.Concat(Waiting.Select(each => each.Command)).ExceptBy(begun, IdOf));
        Forbid("Each Message Counts Once", Repeated(Of(BookingKind.Credit, BookingKind.Return)));
        Forbid("Each Timer Fires Once", Repeated(Of(BookingKind.Expire)));
        Forbid("A Cancelled Timer Never Fires", Repeated(Of(BookingKind.Expire, BookingKind.Release)));
        Forbid("A Target Keeps Only Open Channels", _received.Except(Channels.Select(channel => channel.Id)));
        CheckOrder();
        CheckPayments(payments);

        // A message stays at its sender for a moment after it has arrived.
        var arrived = Of(BookingKind.Credit).Select(IdOf).ToHashSet();
        var underWay = Waiting.Where(each => !arrived.Contains(each.Command.Id)).Sum(each => each.Command.Amount);
        if (_balances + underWay != 0)
            _simulation.Fail("The Sum Never Changes", $"backup {Backup} has {_balances} in accounts, and {underWay} held or under way");
    }

    private static int IdOf(Booking booking) => booking.Id;

    private static Booking CommandOf(Booking line) => line with { Receipt = 0 };

    private static IEnumerable<string> Repeated(IEnumerable<Booking> bookings) =>
        bookings.GroupBy(IdOf).Where(same => same.Count() > 1).Select(same => string.Join(" and ", same));

    private void CheckOrder()
    {
        var sent = Of(BookingKind.Transfer).Select(IdOf).ToList();
        foreach (var pair in Of(BookingKind.Credit, BookingKind.Return).GroupBy(each => (each.Kind, each.Account, each.Other)))
            Forbid("A Pair Keeps Its Order", pair.Zip(pair.Skip(1)).Where(two => sent.IndexOf(two.First.Id) > sent.IndexOf(two.Second.Id)));
    }

    private void CheckPayments(SimPayments payments)
    {
        var charged = Of(BookingKind.Charged).Select(IdOf).ToList();
        var settledOrWaiting = charged.Concat(_waitingOrders).ToLookup(id => id);
        Forbid("Each Order Is Booked Once", Of(BookingKind.Order).Where(order => settledOrWaiting[order.Id].Count() != 1));
        Forbid("Each Order Is Charged Once", payments.Charges.CountBy(id => id).Where(order => order.Value > 1));
        Forbid("Each Order Is Charged Once", charged.Except(payments.Charges));
        foreach (var account in Of(BookingKind.Order, BookingKind.Charged).GroupBy(each => each.Account))
        {
            var lines = account.ToLookup(each => each.Kind);
            var pairs = lines[BookingKind.Order].Zip(lines[BookingKind.Charged]);
            Forbid("Effects Keep Their Order", pairs.Where(two => two.First.Id != two.Second.Id));
        }
    }

    private IEnumerable<Booking> Of(params BookingKind[] kinds) => Books.Where(booking => kinds.Contains(booking.Kind));

    private void Forbid<T>(string property, IEnumerable<T> cases)
    {
        foreach (var found in cases)
            _simulation.Fail(property, $"backup {Backup}: {found}");
    }
}
