using System.Globalization;
using System.Text;
using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Actor.Internal;
using Akka.Cluster.Sharding;
using Akka.Util;
using static Actors.Wire.AkkaInternals;

namespace Actors;

/// <summary>Decides which ids an entity may have, and gives each its shard. Sharding itself takes the id out of an envelope.</summary>
/// <param name="entity">The name of the entities' class.</param>
internal sealed class EntityIds(string entity, int shards) : HashCodeMessageExtractor(shards)
{
    /// <summary>The other half of a persistence id is left for what the entity adds.</summary>
    private const int MaxBytes = JournalClient.MaxIdBytes / 2;

    /// <summary>A region drops a message that has this shard.</summary>
    private const string NoShard = "";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Set before the region starts.</summary>
    public bool RemembersEntities { get; set; }

    /// <exception cref="ArgumentException">The id is empty, or no valid text.</exception>
    /// <exception cref="OperationFailedException">The id is too long.</exception>
    public static void Check(string entity, string id)
    {
        if (string.IsNullOrEmpty(id))
            throw Invalid($"the id of a {entity} needs at least one character", nameof(id));
        try
        {
            if (StrictUtf8.GetByteCount(id) <= MaxBytes)
                return;
        }
        catch (EncoderFallbackException)
        {
            // All such halves become the same character in an actor's name and on the wire.
            throw Invalid($"the id of a {entity} has half of a surrogate pair: pass valid Unicode", nameof(id));
        }

        var tooLong = new OperationFailedException(Outcome.TooLarge, $"the id of a {entity} may have {MaxBytes} bytes");
        throw tooLong.With(FailureMark.InvalidEntityId);
    }

    /// <summary>The shard that Akka gives an id, except for the one hash at which its region would fail.</summary>
    public static int ShardOf(string id, int shards) => MurmurHash.StringHash(id) switch
    {
        int.MinValue => 0,
        var hash => Math.Abs(hash) % shards,
    };

    /// <summary>For a stored message, whose sender would never learn that the region refuses it.</summary>
    /// <exception cref="ArgumentException">An actor of Akka has the id as its name.</exception>
    public void RequireUnreserved(string id)
    {
        if (IsReserved(id))
            throw Reserved(id);
    }

    public override string? EntityId(object message) => null;

    /// <remarks>It runs in each region that a message passes, so it also stops the messages of plain Akka senders.</remarks>
    public override string ShardId(string entityId, object? messageHint = null)
    {
        if (IsReserved(entityId))
        {
            Refuse(entityId, messageHint);
            return NoShard;
        }

        return ShardOf(entityId, MaxNumberOfShards).ToString(CultureInfo.InvariantCulture);
    }

    private static ArgumentException Invalid(string reason, string parameter) =>
        new ArgumentException(reason, parameter).With(FailureMark.InvalidEntityId);

    /// <summary>An entity's actor has its id as its name, and a shard has further children with these names.</summary>
    private bool IsReserved(string id) => id switch
    {
        ReservedIds.HandOffStopper => true,
        ReservedIds.RememberEntitiesStore or ReservedIds.RememberEntitiesStarter => RemembersEntities,
        _ => false,
    };

    private ArgumentException Reserved(string id) =>
        Invalid($"a {entity} cannot have the id '{id}' of an actor of Akka: take another", nameof(id));

    private void Refuse(string id, object? message)
    {
        var sender = InternalCurrentActorCellKeeper.Current?.Sender;

        // A shard forgets a remembered entity that has started in another shard.
        if (message is ShardRegion.StartEntity && ReservedIds.StartEntityAck is { } ack)
            sender?.Tell(ack.Invoke([id, NoShard]));
        else if (AskSender.IsAsk(sender))
            sender.Tell(new Status.Failure(Reserved(id)));
    }
}
