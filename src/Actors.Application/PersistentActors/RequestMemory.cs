using System.Buffers.Binary;
using System.Runtime.Serialization;
using Actors.Hosting;
using Actors.Wire;
using Akka.Actor;

namespace Actors.Persistence;

/// <summary>Lets a persistent actor know a repeated request by its id, and give the first reply again.</summary>
/// <remarks>
/// An id comes from <see cref="Guid.CreateVersion7()"/>, so it has the time of its request. The memory refuses every id with the
/// time of one that it has forgotten. So neither a late duplicate nor a wrong clock makes a request count twice.
/// Store the id in the event, with <c>Persist</c> or <c>PersistAll</c>. With <c>PersistAsync</c>, a duplicate could pass during the write.
/// </remarks>
public sealed class RequestMemory
{
    private const byte Format = 1;
    private const int IdBytes = 16;
    private const int IdVersion = 7;

    private readonly Dictionary<Guid, object> _replies = [];
    private readonly SortedSet<Guid> _byAge = [];      // ids of version 7 sort by their time
    private readonly IActorContext _context;
    private readonly ITimeProvider _clock;
    private readonly PayloadCodec _codec;
    private readonly int _capacity;
    private readonly long _retention;       // all times are in milliseconds, as in an id
    private ForgottenTimes _forgotten = new();

    /// <summary>Makes an empty memory for one actor.</summary>
    /// <param name="context">The actor's <c>Context</c>.</param>
    /// <param name="capacity">How many requests the actor takes within <paramref name="retention"/>.</param>
    /// <param name="retention">How long a reply is kept: more than the minute in which a request repeats. The default is 2 minutes.</param>
    public RequestMemory(IActorContext context, int capacity = 10_000, TimeSpan? retention = null)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(capacity);
        var kept = retention ?? (2 * AskRepeater.Window);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(kept, AskRepeater.Window, nameof(retention));
        _context = context;
        _clock = context.System.Scheduler;
        _codec = HostParts.Of(context.System).Codecs.Default;
        _capacity = capacity;
        _retention = (long)kept.TotalMilliseconds;
    }

    internal RequestMemory(IActorContext context, int capacity, ITimeProvider clock) : this(context, capacity) => _clock = clock;

    private long Now => _clock.Now.ToUnixTimeMilliseconds();

    /// <summary>True for a new request, which the actor must handle. The memory answers any other request itself.</summary>
    /// <remarks>
    /// The sender then gets the first reply, or a <see cref="Status.Failure"/> with a <see cref="RequestMemoryFullException"/> or an
    /// <see cref="InvalidRequestIdException"/>.
    /// </remarks>
    public bool Admit(Guid requestId)
    {
        ForgetExpired();
        if (_replies.TryGetValue(requestId, out var reply))
        {
            _context.Sender.Tell(reply is Serialized stored ? _codec.Decode(stored.Bytes) : reply, _context.Self);
            return false;
        }

        if (RefusalOf(requestId) is not { } refusal)
            return true;
        _context.Sender.Tell(new Status.Failure(refusal), _context.Self);
        return false;
    }

    /// <summary>Keeps the reply to a request. Call it where the actor applies the event, so that a recovery calls it too.</summary>
    /// <param name="requestId">The id in the event. <see cref="Guid.Empty"/>, as in events from before the ids, is ignored.</param>
    /// <param name="reply">An immutable message. Of several replies for one id, the last one stays.</param>
    public void Remember(Guid requestId, object reply)
    {
        ArgumentNullException.ThrowIfNull(reply);
        if (requestId.Version != IdVersion)
            return;
        if (_replies.TryAdd(requestId, reply))
            _byAge.Add(requestId);
        else
            _replies[requestId] = reply;
        ForgetExpired();
    }

    /// <summary>The memory as a field for the actor's snapshot. The serializers of the actor system write the replies.</summary>
    public byte[] ToSnapshot()
    {
        ForgetExpired();
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.Int64(_forgotten.Newest);      // the stored format begins with this time
        writer.Int32(_byAge.Count);
        foreach (var id in _byAge)
        {
            var reply = _replies[id] as Serialized ?? new Serialized(_codec.Encode(_replies[id]).ToArray());
            _replies[id] = reply;
            writer.Raw(id.ToByteArray(bigEndian: true));
            writer.Block(reply.Bytes);
        }

        _forgotten.Write(writer);
        return writer.ToArray();
    }

    /// <summary>Replaces the memory with the result of <see cref="ToSnapshot"/>.</summary>
    /// <param name="snapshot">Null or empty for a snapshot from before the actor had a memory.</param>
    /// <exception cref="SerializationException">The bytes are not from <see cref="ToSnapshot"/>.</exception>
    public void Restore(byte[]? snapshot)
    {
        _replies.Clear();
        _byAge.Clear();
        _forgotten = new ForgottenTimes();
        if (snapshot is null or [])
            return;
        try
        {
            var reader = new ByteReader(snapshot);
            if (reader.Byte() != Format)
                throw new MalformedException($"its format is {snapshot[0]}, and {VersionNames.Own} reads {Format}");
            var newestForgotten = reader.Int64();
            var replies = ByteReader.Array(ref reader, IdBytes, ReadReply);
            _forgotten = ForgottenTimes.Read(ref reader, newestForgotten);
            foreach (var (id, reply) in replies)
                Remember(id, reply);
        }
        catch (MalformedException cause)
        {
            throw PayloadCodec.Unreadable($"the request memory of {_context.Self.Path}", cause);
        }
    }

    private static (Guid Id, Serialized Reply) ReadReply(ref ByteReader reader) =>
        (new Guid(reader.Raw(IdBytes), bigEndian: true), new Serialized(reader.Block().ToArray()));

    private static long TimeOf(Guid id)
    {
        Span<byte> bytes = stackalloc byte[IdBytes];
        _ = id.TryWriteBytes(bytes, bigEndian: true, out _);
        return (long)(BinaryPrimitives.ReadUInt64BigEndian(bytes) >> 16);       // the first 48 bits
    }

    private Exception? RefusalOf(Guid id)
    {
        if (id.Version != IdVersion)
            return new InvalidRequestIdException($"request id {id} has no time: make it with Guid.CreateVersion7()");
        var entity = _context.Self.Path;
        var time = TimeOf(id);
        if (time < Now - _retention)
        {
            return new InvalidRequestIdException(
                $"request {id} is too old for {entity} to know whether it has counted: compare the clocks, or raise the retention");
        }

        // Such an id would hold its place for too long.
        if (time > Now + _retention)
            return new InvalidRequestIdException($"request {id} is {(time - Now) / 1000} s ahead of {entity}: compare the clocks");
        if (_forgotten.Contains(time))
        {
            return new InvalidRequestIdException(
                $"{entity} cannot know whether request {id} has counted: a wrong clock has made it forget requests of that time");
        }

        if (_replies.Count < _capacity)
            return null;
        return new RequestMemoryFullException(
            $"{entity} takes {_capacity} requests in {_retention / 1000} s: ask again later, or raise the capacity of its RequestMemory");
    }

    private void ForgetExpired()
    {
        var now = Now;
        while (_byAge.Count > 0 && TimeOf(_byAge.Min) < now - _retention)
            Forget(_byAge.Min, now);

        // The ids from a clock that was ahead must not keep the memory full until their time has come.
        while (_byAge.Count >= _capacity && TimeOf(_byAge.Max) > now + _retention)
            Forget(_byAge.Max, now);
    }

    private void Forget(Guid id, long now)
    {
        _byAge.Remove(id);
        _replies.Remove(id);
        _forgotten.Add(TimeOf(id), now);
    }

    /// <summary>A reply is serialized once, and read only for a duplicate. So a recovery does not need the types of old replies.</summary>
    private sealed record Serialized(byte[] Bytes);
}
