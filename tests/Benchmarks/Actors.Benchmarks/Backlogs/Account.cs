using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Actors.Typed;

namespace Actors.Benchmarks.Backlogs;

[JsonDerivedType(typeof(Credit), "credit"), JsonDerivedType(typeof(Transfer), "transfer")]
[JsonDerivedType(typeof(SetTimers), "set"), JsonDerivedType(typeof(Ring), "ring"), JsonDerivedType(typeof(Pay), "pay")]
internal abstract record AccountCommand;

internal sealed record Credit(long Amount) : AccountCommand;

internal sealed record Transfer(string To, long Amount) : AccountCommand;

/// <summary>Sets one timer for each second from a time on.</summary>
internal sealed record SetTimers(DateTimeOffset From, int Count) : AccountCommand;

internal sealed record Ring(DateTimeOffset Due) : AccountCommand;

/// <summary>Emits so many effects. Each adds 1 to the balance.</summary>
internal sealed record Pay(int Count) : AccountCommand;

internal sealed class Account : MessagingStateMachine<AccountCommand, long, long>
{
    public const string Keyspace = "accounts";

    /// <summary>By how many milliseconds each timer was late when this process applied it, as a primary or as a backup.</summary>
    public static ConcurrentQueue<double> Delays { get; } = [];

    [TrustedCode]       // each replica notes its own delays, which are no part of the state
    protected override long Apply(AccountCommand command)
    {
        switch (command)
        {
            case Credit credit:
                return Counter("balance").Add(credit.Amount);
            case Transfer transfer:
                Send(Keyspace, transfer.To, new Credit(transfer.Amount));
                return Counter("balance").Add(-transfer.Amount);
            case SetTimers timers:
                foreach (var due in Enumerable.Range(0, timers.Count).Select(second => timers.From.AddSeconds(second)))
                    Schedule($"{due.ToUnixTimeSeconds()}", due, new Ring(due));
                break;
            case Pay pay:
                for (var i = 0; i < pay.Count; i++)
                    Emit(1, key: $"order-{i}");
                break;
            case Ring ring:
                Delays.Enqueue((TimeProvider.System.GetUtcNow() - ring.Due).TotalMilliseconds);
                break;
        }

        return 0;
    }
}
