using Actors.Persistence;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;

namespace Actors.Cluster.Tests.Failover;

/// <summary>A persistent entity that counts its deposits, and answers reads from memory.</summary>
internal sealed class Account : ReceivePersistentActor
{
    /// <summary>The last digit of an account's number is its shard.</summary>
    public const int Shards = 10;

    private readonly RequestMemory _requests = new(Context);
    private readonly int _home;
    private long _amount;

    public Account(string id, int home)
    {
        PersistenceId = $"account-{id}";
        _home = home;
        Recover<Deposited>(deposited => { Apply(deposited); });
        Command<Read>(_ => Sender.Tell(new Balance(_amount, _home)));
        Command<Deposit>(deposit =>
        {
            if (_requests.Admit(deposit.RequestId))
                Persist(new Deposited(deposit.RequestId), deposited => Sender.Tell(Apply(deposited)));
        });
    }

    public override string PersistenceId { get; }

    private Balance Apply(Deposited deposited)
    {
        var reply = new Balance(++_amount, _home);
        _requests.Remember(deposited.RequestId, reply);
        return reply;
    }

    internal abstract record Request(int Number);

    internal sealed record Read(int Number) : Request(Number);

    internal sealed record Deposit(int Number, Guid RequestId) : Request(Number);

    internal sealed record Deposited(Guid RequestId);

    /// <param name="Home">The number of the node on which the account runs.</param>
    internal sealed record Balance(long Amount, int Home);

    internal sealed class Extractor : IMessageExtractor
    {
        public string? EntityId(object message) => message is Request request ? $"{request.Number}" : null;

        public object EntityMessage(object message) => message;

        public string? ShardId(object message) => EntityId(message) is { } id ? ShardId(id, message) : null;

        public string ShardId(string entityId, object? messageHint = null) => entityId[^1..];
    }
}
