using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Bank;

/// <summary>A command for one <see cref="Account"/>.</summary>
[JsonDerivedType(typeof(Transfer), "transfer"), JsonDerivedType(typeof(Credit), "credit")]
[JsonDerivedType(typeof(Hold), "hold"), JsonDerivedType(typeof(Release), "release")]
[JsonDerivedType(typeof(Pay), "pay"), JsonDerivedType(typeof(Charged), "charged")]
internal abstract record AccountCommand;

internal sealed record Transfer(int To, int Amount) : AccountCommand;

internal sealed record Credit(int Amount) : AccountCommand;

/// <summary>Sets money aside, until it is released or the time is over.</summary>
internal sealed record Hold(string Name, int Amount, TimeSpan Time) : AccountCommand;

internal sealed record Release(string Name) : AccountCommand;

/// <summary>Pays an order by card. An order that the account knows is not paid again.</summary>
internal sealed record Pay(string Order, int Amount) : AccountCommand;

/// <summary>The result of a <see cref="Charge"/>.</summary>
internal sealed record Charged(string Order, string Receipt) : AccountCommand;

/// <summary>Gives the receipts that are booked for each order. A paid order has one.</summary>
internal sealed record ShowOrders : IQuery<Dictionary<string, string[]>>;

internal sealed record Show : IQuery<Statement>;

/// <summary>The sums of an account since it was opened.</summary>
public sealed record Statement(long Sent, long Received, long Returned, long Held)
{
    /// <summary>Each account begins with 100.</summary>
    public long Balance => 100 - Sent + Received + Returned - Held;
}

/// <summary>One shard key of the keyspace. It needs no ids against repeated messages, and no job that looks for old holds.</summary>
internal sealed class Account
    : MessagingStateMachine<AccountCommand, Statement, Charge>, IAnswers<Show, Statement>,
    IAnswers<ShowOrders, Dictionary<string, string[]>>
{
    public const string Keyspace = "accounts";
    public const int Count = 1_000;

    protected override bool RunsOnce => true;

    private StateDictionary<string, long> Holds => Dictionary<string, long>("holds");

    private StateDictionary<string, string[]> Orders => Dictionary<string, string[]>("orders");

    public Dictionary<string, string[]> Answer(ShowOrders query) => Orders.ToDictionary();

    public Statement Answer(Show query) => uint.TryParse(ShardKey, out var number) && number < Count
        ? new Statement(Counter("sent").Value, Counter("received").Value, Counter("returned").Value, Holds.Values.Sum())
        : throw new CommandRejectedException($"there is no account {ShardKey}: the numbers are 0 to {Count - 1}");

    protected override Statement Apply(AccountCommand command)
    {
        switch (command)
        {
            case Transfer transfer:
                Counter("sent").Add(transfer.Amount);
                Send(Keyspace, $"{transfer.To}", new Credit(transfer.Amount));
                break;
            case Credit credit:
                Counter("received").Add(credit.Amount);
                break;
            case Hold hold:
                Holds[hold.Name] = hold.Amount;
                Schedule(hold.Name, hold.Time, new Release(hold.Name));
                break;
            case Release release:
                Holds.Remove(release.Name);
                Cancel(release.Name);
                break;
            case Pay pay when Orders.TryAdd(pay.Order, []):
                Emit(new Charge(pay.Order, pay.Amount), key: $"{ShardKey}/{pay.Order}");
                break;
            case Charged charged:
                Orders[charged.Order] = [.. Orders[charged.Order], charged.Receipt];
                break;
        }

        // A refusal also undoes the message, the timer or the effect.
        var statement = Answer(new Show());
        return statement.Balance >= 0 ? statement : throw new CommandRejectedException($"account {ShardKey} lacks {-statement.Balance}");
    }

    protected override void OnReturned(ReturnedMessage message) => Counter("returned").Add(message.Read<Credit>().Amount);
}
