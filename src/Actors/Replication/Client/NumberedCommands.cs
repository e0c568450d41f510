using Actors.Membership;

namespace Actors.Replication.Client;

/// <summary>The commands that have a number and no final answer, in the order of their numbers. Each session has its own numbers, without gaps.</summary>
internal sealed class NumberedCommands
{
    private readonly List<InSession> _sessions = [];        // the present session is the last

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public IEnumerable<Call> All => _sessions.SelectMany(session => session.All);

    /// <summary>Adds a command with the next number of its session.</summary>
    public void Add(Call call)
    {
        if (_sessions.Count == 0 || _sessions[^1].Session != call.Session)
            _sessions.Add(new InSession(call.Session, call.Sequence));
        _sessions[^1].Add(call);
        Count++;
        Bytes += call.Bytes;
    }

    public Call? Find(LogPosition session, long sequence) => Of(session)?[sequence];

    /// <summary>The lowest number of a command in <paramref name="session"/>; null when there is none.</summary>
    public long? Lowest(LogPosition session) => Of(session)?.First;

    public bool Remove(Call call)
    {
        if (Of(call.Session) is not { } session || session[call.Sequence] is null)
            return false;
        session.Remove(call.Sequence);
        if (session.IsEmpty)
            _sessions.Remove(session);
        Count--;
        Bytes -= call.Bytes;
        return true;
    }

    private InSession? Of(LogPosition session)
    {
        for (var i = _sessions.Count - 1; i >= 0; i--)
        {
            if (_sessions[i].Session == session)
                return _sessions[i];
        }

        return null;
    }

    /// <summary>The commands of one session. Answered ones leave a gap until all before them are answered.</summary>
    private sealed class InSession(LogPosition session, long first)
    {
        private readonly Deque<Call?> _calls = new();

        public LogPosition Session { get; } = session;

        public long First { get; private set; } = first;

        public bool IsEmpty => _calls.Count == 0;

        public IEnumerable<Call> All
        {
            get
            {
                for (var i = 0; i < _calls.Count; i++)
                {
                    if (_calls[i] is { } call)
                        yield return call;
                }
            }
        }

        public Call? this[long sequence] => sequence >= First && sequence - First < _calls.Count ? _calls[(int)(sequence - First)] : null;

        public void Add(Call call)
        {
            InvariantViolation.Require(call.Sequence == First + _calls.Count, $"command {call.Sequence} follows {First + _calls.Count - 1}");
            _calls.PushBack(call);
        }

        public void Remove(long sequence)
        {
            _calls[(int)(sequence - First)] = null;
            for (; _calls.Count > 0 && _calls[0] is null; First++)
                _calls.PopFront();
        }
    }
}
