using Actors.Membership;
using Actors.Wire;

namespace Actors.Replication;

/// <summary>The state of a request in its session.</summary>
internal enum Seen
{
    /// <summary>The request was not applied before, so apply it.</summary>
    New,

    /// <summary>The request was applied before, and its reply is known.</summary>
    Duplicate,

    /// <summary>The client no longer waits for the request, or its number is beyond the window. Drop it.</summary>
    OutOfWindow,

    /// <summary>The session does not exist, or does not exist any more. Refuse the request, and never treat it as new.</summary>
    UnknownSession,
}

/// <summary>The client sessions of a group: which requests were applied, and their replies. They are replicated state, and only entries change them.</summary>
/// <remarks>
/// Each request has a number in its session. It is applied once, and a repeated request gets the stored
/// reply. Sessions expire by log time and log order, so every replica ends the same ones at the same entry.
/// Ongaro, dissertation 2014, section 6.3.
/// </remarks>
internal sealed class Sessions
{
    /// <summary>
    /// The log time in milliseconds for which a session counts as in use. It is as long as a client waits for an answer (<see cref="ClientSettings.RequestTimeout"/>). If new sessions
    /// replaced sessions in use, one client more than there is room for would be enough to end each other's commands forever.
    /// </summary>
    private const long InUseMs = 10_000;

    private readonly Dictionary<LogPosition, Session> _sessions = [];
    private readonly LinkedList<Session> _byUse = new();        // least recently used first
    private readonly HashSet<LogPosition> _dirty = [];

    public int Count => _sessions.Count;

    /// <summary>Looks up request <paramref name="sequence"/>. For a duplicate, <paramref name="reply"/> is set.</summary>
    /// <param name="id">The session.</param>
    /// <param name="sequence">The number of the request.</param>
    /// <param name="lowest">The lowest number that the client still waits for, as the request says. The session may not know it yet.</param>
    /// <param name="reply">The stored reply.</param>
    public Seen Find(LogPosition id, long sequence, long lowest, out Applied reply)
    {
        reply = default;
        if (!_sessions.TryGetValue(id, out var session))
            return Seen.UnknownSession;
        if (session.Replies.TryGetValue(sequence, out reply))
            return Seen.Duplicate;
        var from = Math.Max(session.Lowest, Math.Min(lowest, sequence));
        return sequence < from || sequence >= from + ClientSettings.MaxWindow ? Seen.OutOfWindow : Seen.New;
    }

    /// <summary>True when all <paramref name="maxSessions"/> are in use at <paramref name="timestamp"/> (log time).</summary>
    public bool AreInUse(long timestamp, int maxSessions) => _sessions.Count >= maxSessions && _byUse.First!.Value.LastTime > timestamp - InUseMs;

    /// <summary>Opens a session with the id <paramref name="id"/>. When there are too many, it replaces the least recently used one. False when all are in use.</summary>
    public bool Open(LogPosition id, long timestamp, int maxSessions)
    {
        while (_sessions.Count >= maxSessions)
        {
            if (AreInUse(timestamp, maxSessions))
                return false;
            Remove(_byUse.First!.Value);
        }

        Add(new Session(id) { LastIndex = id.Index, LastTime = timestamp });
        _dirty.Add(id);
        return true;
    }

    /// <summary>Ends a session that its client no longer needs.</summary>
    public void End(LogPosition id) => Remove(_sessions[id]);

    /// <summary>Ends the sessions that were not used since <paramref name="deadline"/> (log time).</summary>
    public void Expire(long deadline)
    {
        while (_byUse.First is { } oldest && oldest.Value.LastTime < deadline)
            Remove(oldest.Value);
    }

    /// <summary>Notes that the client of <paramref name="id"/> has used its session at this entry, and waits for no reply below <paramref name="lowest"/>.</summary>
    public void Touch(LogPosition id, long lowest, long index, long timestamp)
    {
        var session = _sessions[id];
        session.LastIndex = index;
        session.LastTime = timestamp;
        _byUse.Remove(session.Node);
        _byUse.AddLast(session.Node);
        for (; session.Lowest < lowest; session.Lowest++)
        {
            if (session.Replies.Count == 0)
            {
                session.Lowest = lowest;
                break;
            }

            session.Replies.Remove(session.Lowest);
        }

        _dirty.Add(id);
    }

    /// <summary>Keeps the reply to a request that was applied.</summary>
    public void Store(LogPosition id, long sequence, in Applied reply) => _sessions[id].Replies.Add(sequence, reply);

    /// <summary>Replaces each stored reply by <see cref="IQuotesData.WithoutData"/>.</summary>
    public void Shorten(IQuotesData machine)
    {
        foreach (var session in _byUse)
        {
            foreach (var (sequence, reply) in session.Replies.ToList())
            {
                if ((session.Replies[sequence] = machine.WithoutData(reply)) != reply)
                    _dirty.Add(session.Id);
            }
        }
    }

    /// <summary>Writes the sessions that changed since the last call into <paramref name="space"/>.</summary>
    public void SaveTo(StateSpace space)
    {
        var writer = new ByteWriter();
        foreach (var id in _dirty)
        {
            writer.Truncate(0);
            if (_sessions.TryGetValue(id, out var session))
                session.Write(writer);
            space.Set(Key(id), session is null ? null : writer.ToArray());
        }

        _dirty.Clear();
    }

    /// <summary>Reads all sessions from <paramref name="space"/>.</summary>
    public void LoadFrom(StateSpace space)
    {
        var loaded = new List<Session>();
        foreach (var (_, value) in space.ScanFull([StateSpace.SessionSpace], [StateSpace.SessionSpace + 1]))
            loaded.Add(Session.Read(value));
        foreach (var session in loaded.OrderBy(s => s.LastIndex))
            Add(session);
    }

    private void Add(Session session)
    {
        _sessions.Add(session.Id, session);
        _byUse.AddLast(session.Node);
    }

    private void Remove(Session session)
    {
        _sessions.Remove(session.Id);
        _byUse.Remove(session.Node);
        _dirty.Add(session.Id);
    }

    private static byte[] Key(LogPosition id)
    {
        var writer = new ByteWriter(17);
        writer.Byte(StateSpace.SessionSpace);
        Fields.WritePosition(writer, id);
        return writer.ToArray();
    }

    private sealed class Session
    {
        public Session(LogPosition id)
        {
            Id = id;
            Node = new LinkedListNode<Session>(this);
        }

        public LogPosition Id { get; }

        public LinkedListNode<Session> Node { get; }

        public long Lowest { get; set; } = 1;

        public long LastIndex { get; set; }

        public long LastTime { get; set; }

        public Dictionary<long, Applied> Replies { get; } = [];

        public void Write(ByteWriter writer)
        {
            Fields.WritePosition(writer, Id);
            writer.Int64(Lowest);
            writer.Int64(LastIndex);
            writer.Int64(LastTime);
            writer.Int32(Replies.Count);
            foreach (var (sequence, reply) in Replies.OrderBy(r => r.Key))      // sorted, so that every replica writes the same bytes
            {
                writer.Int64(sequence);
                reply.Write(writer);
            }
        }

        public static Session Read(byte[] bytes)
        {
            var reader = new ByteReader(bytes);
            var session = new Session(Fields.ReadPosition(ref reader))
            {
                Lowest = reader.Int64(),
                LastIndex = reader.Int64(),
                LastTime = reader.Int64(),
            };
            for (var i = reader.Count(8); i > 0; i--)
            {
                var sequence = reader.Int64();
                session.Replies.Add(sequence, Applied.Read(ref reader));
            }

            return session;
        }
    }
}
