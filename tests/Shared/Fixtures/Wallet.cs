using System.Text.Json.Serialization;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Tests.BacklogTests;

[JsonDerivedType(typeof(Pay), "pay"), JsonDerivedType(typeof(Credit), "credit"), JsonDerivedType(typeof(Fee), "fee")]
public abstract record WalletCommand;
public sealed record Pay(string To, long Amount) : WalletCommand;
public sealed record Credit(long Amount) : WalletCommand;
public sealed record Fee : WalletCommand;

public sealed class Wallet : MessagingStateMachine<WalletCommand, long>
{
    protected override long Apply(WalletCommand command)
    {
        var balance = Counter("balance");
        switch (command)
        {
            case Pay pay:
                Send("wallets", pay.To, new Credit(pay.Amount));
                if (balance.Add(-pay.Amount) < 0)
                    Schedule("fee", TimeSpan.FromDays(3), new Fee());
                break;
            case Credit credit:
                if (balance.Add(credit.Amount) > 1_000)
                    throw new CommandRejectedException($"the wallet of {ShardKey} is full");
                break;
            case Fee:
                balance.Add(-1);
                break;
        }

        if (balance.Value >= 0)
            Cancel("fee");
        return balance.Value;
    }

    protected override void OnReturned(ReturnedMessage message) => Apply(message.Read<Credit>());
}
