using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Actors.Persistence;
using Actors.Persistence.Members;
using Actors.Persistence.TransactionStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Transactions;

/// <summary>What the transactions of all entities in one actor system share.</summary>
internal sealed class TransactionHost(ErasureRoles members, ILoggingAdapter log)
{
    private readonly ConditionalWeakTable<IActorRef, ShardTerms> _shards = [];
    private readonly ConcurrentDictionary<(string Entity, Type Request), bool> _advised = [];

    /// <param name="shard">A shard that moves away and back is another actor.</param>
    public ShardTerms TermsOf(IActorRef shard, TermKey key) => _shards.GetOrAdd(shard, static (_, key) => new ShardTerms(key), key);

    /// <exception cref="OperationFailedException">A member or a group does not know transactions yet.</exception>
    public async ValueTask RequireReadyAsync(JournalGroups groups)
    {
        if (members.FindMemberWithoutTransactions() is { } member)
            throw NotReady($"all members: upgrade {member}");
        for (var group = 0; group < groups.Count; group++)
        {
            if (!await groups.Unchecked[group].Indexes.HasLevelAsync().ConfigureAwait(false))
                throw NotReady($"all nodes of the group '{groups.Names[group]}'");
        }

        static OperationFailedException NotReady(string where) =>
            new(Outcome.Unavailable, $"a transaction needs {VersionNames.Own} on {where}");
    }

    /// <summary>A handler without the mark has failed after it may have changed another entity. That may be meant.</summary>
    public void AdviseMark(string entity, Type request)
    {
        const string Line = "a handler of {0} in '{1}' has failed, and what it has asked of other entities stays. "
            + "To store all or nothing, mark it with [Transactional]";
        if (_advised.TryAdd((entity, request), true))
            log.Info(Line, request.Name, entity);
    }
}
