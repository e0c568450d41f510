using System.Buffers.Binary;
using Actors.Replication;
using Actors.Typed;
using Actors.Typed.Messaging;

namespace Actors.TestKit;

/// <summary>Checks the whole bank at one moment. It reads a backup, which has the books and the rows of messages and timers.</summary>
internal sealed class BankAudit
{
    private readonly Simulation _simulation;
    private readonly long _balances;

    public BankAudit(Simulation simulation, SimBucket bucket, string backup)
    {
        (_simulation, Backup) = (simulation, backup);
        foreach (var (part, stored, value) in bucket.RowsOf(backup))
        {
            var key = stored.AsSpan(part.Order?.SpaceLengthIn(stored) ?? 0);
            if (RowKeys.KindOf(key) is RowKind.Message or RowKind.Timer && WaitingRow.Decode(value) is var row)
                Waiting.Add((JsonCodec.Default.Decode<Booking>(row.Command.Span), row));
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

    public int Messages => Waiting.Count(each => each.Row.List is BacklogList.Messages);

    /// <summary>The messages that their targets have applied, and that still wait at their senders.</summary>
    public int Unconfirmed => Waiting.Select(each => each.Command).Intersect(Of(BookingKind.Credit).Select(CommandOf)).Count();

    /// <param name="applied">The bookings that were known before the backup began.</param>
    public void Check(IEnumerable<Booking> applied, IEnumerable<Booking> refused)
    {
        Forbid("No Booking Is Lost", applied.Except(Books));
        Forbid("A Refused Command Leaves Nothing", refused.Intersect(Books.Select(CommandOf)));
        Forbid("Nothing Waits For An Operator", Waiting.Where(each => each.Row.List is BacklogList.Paused or BacklogList.Parked));
        var begun = Of(BookingKind.Transfer, BookingKind.Hold).Select(IdOf);
        Forbid("Only Committed Commands Send", Books.Concat(Waiting.Select(each => each.Command)).ExceptBy(begun, IdOf));
        Forbid("Each Message Counts Once", Repeated(Of(BookingKind.Credit, BookingKind.Return)));
        Forbid("Each Timer Fires Once", Repeated(Of(BookingKind.Expire)));
        Forbid("A Cancelled Timer Never Fires", Repeated(Of(BookingKind.Expire, BookingKind.Release)));
        CheckOrder();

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

    private IEnumerable<Booking> Of(params BookingKind[] kinds) => Books.Where(booking => kinds.Contains(booking.Kind));

    private void Forbid<T>(string property, IEnumerable<T> cases)
    {
        foreach (var found in cases)
            _simulation.Fail(property, $"backup {Backup}: {found}");
    }
}
