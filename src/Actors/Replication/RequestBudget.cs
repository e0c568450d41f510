using Actors.Membership;
using Actors.Storage;

namespace Actors.Replication;

/// <summary>The bytes that the requests under way may take on one node, in all its groups together.</summary>
/// <remarks>
/// Each stage of a request has its own part. With one counter, new requests would take the room that admitted ones need to finish.
/// </remarks>
internal sealed class RequestBudget(MemoryBudget memory)
{
    /// <summary>About what the objects around the payload of a command or query take.</summary>
    public const int Overhead = 256;

    public const string Refusal = "the requests under way have used up their memory on this node: try again, or raise actors.memory";

    /// <summary>The default of <c>max-pending-bytes</c>. Further bodies would be parsed only to be refused by their group.</summary>
    private const long MostBodies = 16 << 20;

    /// <summary>What the web server has received of bodies that wait for their turn.</summary>
    public long WaitingBodies => memory.Bytes / 4;

    /// <summary>The bodies of HTTP writes, until they are answered.</summary>
    public long Bodies => Math.Min(memory.Bytes / 16, MostBodies);

    /// <summary>The commands and queries in this node's clients.</summary>
    public Part Calls { get; } = new(memory.Bytes / 8);

    /// <summary>The messages of all clients in the mailboxes of the replicas.</summary>
    public Part Mailboxes { get; } = new(memory.Bytes / 8);

    /// <summary>The writes that wait for their commit.</summary>
    public Part Uncommitted { get; } = new(memory.Bytes / 8);

    /// <summary>The bytes of one stage. Thread-safe.</summary>
    internal sealed class Part(long limit)
    {
        private long _used;

        public long Limit => limit;

        public long Used => Volatile.Read(ref _used);

        /// <summary>Null for the cluster's own groups, which must work under any load.</summary>
        public Account? Open(GroupId group) => ReservedGroups.HasUserData(group) ? new Account(this) : null;

        public void Add(long bytes) => Interlocked.Add(ref _used, bytes);
    }

    /// <summary>What one group has taken of a part. Thread-safe.</summary>
    internal sealed class Account(Part part)
    {
        private const int Little = 64 << 10;

        private long _held;

        /// <summary>A group that holds little may overdraw the part, so that a flooded or stuck group stops no other.</summary>
        public bool HasRoom => part.Used < (Volatile.Read(ref _held) < Little ? 2 * part.Limit : part.Limit);

        public void Take(long bytes)
        {
            Interlocked.Add(ref _held, bytes);
            part.Add(bytes);
        }

        public void Release(long bytes) => Take(-bytes);

        public void ReleaseAll() => part.Add(-Interlocked.Exchange(ref _held, 0));
    }
}
