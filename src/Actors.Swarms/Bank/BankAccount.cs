using Actors.Replication;
using Actors.Typed;

namespace Actors.Swarms;

/// <summary>The kind of a <see cref="Booking"/>. Clients submit the first five.</summary>
internal enum BookingKind
{
    Transfer,
    Hold,
    Extend,
    Release,
    Order,
    Credit,
    Return,
    Expire,
    Charged,
}

/// <summary>A command of a <see cref="BankAccount"/>, and a line of its book.</summary>
/// <param name="Id">The same for all bookings of one transfer, hold or order.</param>
/// <param name="Other">The other account of a transfer.</param>
/// <param name="Delay">How long a hold lasts.</param>
/// <param name="NotBefore">The true time at which the client began, plus the delay.</param>
internal sealed record Booking(
    BookingKind Kind, int Id, string Account, int Amount, string Other = "", TimeSpan Delay = default, TimeSpan NotBefore = default)
{
    /// <summary>The account's random number for a line of its book. It is also the reply. A command has none.</summary>
    public int Receipt { get; init; }
}

/// <summary>An account that begins at 0. It has no defence against a repeated message, timer or result, so its book shows them.</summary>
/// <param name="applied">Sees each booking wherever the account runs.</param>
internal sealed class BankAccount(int outboxLimit, MachineCode code, Action<Booking> applied)
    : MessagingStateMachine<Booking, int, Booking>
{
    /// <summary>It has the accounts that are named by numbers. Each other account is a group.</summary>
    public const string Keyspace = "accounts";

    /// <summary>An account may owe less than this, and be paid up to half of it. So a refusal depends on the moment.</summary>
    public const int Limit = 100;

    protected override int OutboxLimit => outboxLimit;

    protected override bool RunsOnce => code.RunsOnce;

    public static bool IsGroup(string account) => !char.IsDigit(account[0]);

    // A refusal comes last, so that it must undo the message or timer.
    protected override int Apply(Booking command)
    {
        var (kind, timer) = (command.Kind, $"{command.Id}");
        var tip = kind is BookingKind.Transfer ? code.Draw() % 3 : 0;
        var amount = command.Amount + tip;
        if (kind is BookingKind.Transfer)
            Pay(command with { Kind = BookingKind.Credit, Account = command.Other, Other = command.Account, Amount = amount });
        if (kind is BookingKind.Order)
            Emit(command, key: $"{command.Id}");
        if (kind is BookingKind.Hold or BookingKind.Extend)
            Schedule(timer, command.Delay, command with { Kind = BookingKind.Expire });
        var balance = Counter("balance").Add(
            kind switch { BookingKind.Transfer or BookingKind.Hold => -amount, BookingKind.Extend => 0, _ => amount });
        var holds = Set<int>("holds");
        if (kind is BookingKind.Expire or BookingKind.Release)
            holds.Remove(command.Id);
        var isAllowed = kind switch
        {
            BookingKind.Transfer => balance > -Limit,
            BookingKind.Credit => balance < (Limit / 2) - code.Variant,
            BookingKind.Hold => holds.Add(command.Id) && balance > -Limit,
            BookingKind.Extend => holds.Contains(command.Id),
            BookingKind.Release => Cancel(timer),
            _ => true,
        };
        if (!isAllowed)
            throw new CommandRejectedException("the account refuses this");
        var line = command with { Receipt = code.Draw() };
        List<Booking>("book").Add(line);
        if (kind is not (BookingKind.Return or BookingKind.Expire or BookingKind.Charged))     // these would be parked
            code.ThrowSometimes();
        applied(line);
        return line.Receipt;
    }

    protected override void OnReturned(ReturnedMessage message)
    {
        var credit = message.Read<Booking>();
        Apply(credit with { Kind = BookingKind.Return, Account = credit.Other, Other = message.ShardKey ?? message.Target });
    }

    private void Pay(Booking credit)
    {
        if (IsGroup(credit.Account))
            Send(credit.Account, credit);
        else
            Send(Keyspace, credit.Account, credit);
    }
}
