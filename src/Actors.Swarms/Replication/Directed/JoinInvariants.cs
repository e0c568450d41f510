using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Actors.Membership;
using Actors.Replication;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>
/// Checks that a log stays complete from view to view: what a replica has when it joins, what it removes, and what it reads.
/// </summary>
internal sealed class JoinInvariants
{
    public const string Remnant = "a new member removed entries of its earlier membership";

    private const string Truncated = "a replica of a directed group removed entries";

    private readonly Simulation _simulation;
    private readonly GroupKeys _keys;
    private readonly ViewHistory _views;
    private readonly Dictionary<(NodeId Node, Epoch Epoch), long> _entered = [];       // the end of the log at the promise
    private readonly Dictionary<(NodeId Node, Epoch Epoch), Offers> _offers = [];
    private readonly Dictionary<long, UInt128> _committed = [];     // the hash of each committed command

    public JoinInvariants(Simulation simulation, GroupKeys keys, ViewHistory views)
    {
        (_simulation, _keys, _views) = (simulation, keys, views);
        simulation.Sometimes(Truncated);
        simulation.Sometimes(Remnant);
    }

    /// <summary>A replica hands writes to its store. Returns the entries among them.</summary>
    public List<LogEntry> OnWrite(ReplicaRun run, WriteSet writes)
    {
        var entries = new List<LogEntry>();
        var movesBase = writes.Operations.Any(write => Is(write, _keys.Base));     // its deletions cut the beginning, or replace the log
        foreach (var write in writes.Operations)
        {
            if (write.Table is not Table.Log || write.Key.Length != _keys.Begin.Length + sizeof(long))
                continue;
            if (write.Kind is WriteSet.Kind.Put)
            {
                entries.Add(LogEntry.FromFrame(write.Value));
                run.End = entries[^1].Index;
            }
            else if (!movesBase)
            {
                OnTruncation(run, BinaryPrimitives.ReadInt64BigEndian(write.Key.Span[^sizeof(long)..]));
            }
        }

        foreach (var write in writes.Operations.Where(write => Is(write, _keys.Promise)))
        {
            var epoch = Promise.Decode(write.Value.ToArray()).Epoch;
            if (epoch <= run.Promised)
                continue;
            (run.Promised, _entered[(run.Node, epoch)]) = (epoch, run.End);
            run.See(epoch);
            _simulation.Moment(GroupMoment.Promise, run.Node);
        }

        return entries;

        static bool Is(WriteSet.Operation write, byte[] key) => write.Table is Table.Meta && write.Key.Span.SequenceEqual(key);
    }

    private void OnTruncation(ReplicaRun run, long from)
    {
        for (var index = from; index <= run.End && !run.Life.Node.Disk.IsRotten; index++)
        {
            Require(
                !_committed.TryGetValue(index, out var hash) || run.Disk.At(index)?.Hash != hash,
                "Committed Entries Stay", $"{run.Node} removes the committed entry {index}");
        }

        run.End = from - 1;
        _simulation.Reached(run.Role is ReplicaRole.Sealed && _views.IsNewcomer(run.Node, run.Seen) ? Remnant : Truncated);
        _simulation.Moment(GroupMoment.Truncation, run.Node);
    }

    /// <summary>The tail or primary of <paramref name="view"/> commits a command.</summary>
    public void OnCommitted(ReplicaRun run, long index, View view)
    {
        if (run.Life.Node.Disk.IsRotten)
            return;
        var hash = run.Disk.At(index)?.Hash;
        _committed[index] = hash ?? default;
        foreach (var member in view.Members)
        {
            var holds = hash is not null && new LogOnDisk(_simulation.Node(member.Node), _keys).MayHold(member, index, hash.Value);
            Require(holds, "Commit By All", $"{run.Node} commits entry {index} in {view}, but {member} does not have it durably");
        }
    }

    public void OnAppend(Append m)
    {
        if (!_offers.TryGetValue((m.To.Node, m.Epoch), out var offers))
            _offers.Add((m.To.Node, m.Epoch), offers = new Offers { Floor = m.Floor });
        offers.Add(m);
        var entered = _entered.GetValueOrDefault((m.From.Node, m.Epoch));
        Require(
            m.Floor >= entered || _views.IsNewcomer(m.From.Node, m.Epoch),
            "The Floor Is The Log's End",
            $"{m.From} sends the floor {m.Floor}, but its log ended at {entered} when it promised epoch {m.Epoch}");
    }

    // Agreement with the log of an earlier sender says nothing about the log of this one.
    public void OnAppended(ReplicaRun run, Appended m)
    {
        var offers = _offers.GetValueOrDefault((run.Node, m.Epoch));
        var isSame = run.Life.Node.Disk.IsRotten || offers?.Hashes.TryGetValue(m.Durable, out var sent) is not true
            || run.Disk.DurableHash(m.Durable) is not { } own || own == sent;
        Require(
            m.Durable <= offers?.Last && isSame,
            "Acks Name The Sender's Entries", $"{m.From} acknowledges an entry {m.Durable} that it was not sent in epoch {m.Epoch}");
    }

    /// <summary>A replica tells the directory that it has joined a view.</summary>
    public void OnJoined(ReplicaRun run, HasJoined m)
    {
        _simulation.Moment(GroupMoment.Join, run.Node);
        Require(
            run.Disk.Promised >= m.Epoch, "Joins Are Durable",
            $"{m.Id} has joined epoch {m.Epoch}, but its disk has promised {run.Disk.Promised}");
        Require(
            run.Disk.Record?.Epoch >= m.Epoch, "Joins Are Durable",
            $"{m.Id} has joined epoch {m.Epoch}, but would not know its view after a crash");
        if (!_views.IsNewcomer(run.Node, m.Epoch) || run.Life.Node.Disk.IsRotten)
            return;
        var (offers, end) = (_offers.GetValueOrDefault((run.Node, m.Epoch)), run.Disk.DurableEnd);
        Require(
            end >= offers?.Floor, "New Members Hold All",
            $"{m.Id} has joined epoch {m.Epoch} with a log that is durable up to {end}; its predecessor's ended at {offers?.Floor}");
        Require(
            offers is not null && offers.Hashes.TryGetValue(end, out var sent) && run.Disk.DurableHash(end) == sent,
            "New Members Hold Nothing Else",
            $"{m.Id} has joined epoch {m.Epoch}, but its disk has an entry {end} that its predecessor has not sent");
    }

    /// <summary>
    /// <paramref name="reader"/> reads as of <paramref name="index"/>. That must include all that <paramref name="node"/> had at the
    /// beginning of
    /// the view, because an earlier view may have committed it.
    /// </summary>
    public void RequireEarlierViews(NodeId node, ReplicaRun reader, long index)
    {
        var key = (node, reader.Epoch);
        var floor = _views.IsNewcomer(node, reader.Epoch) ? _offers.GetValueOrDefault(key)?.Floor ?? 0 : _entered.GetValueOrDefault(key);
        Require(
            index >= floor, "Reads Include Earlier Views",
            $"{reader.Node} reads as of {index}, but {node} began epoch {reader.Epoch} with {floor}");
    }

    private void Require(bool holds, string property, [InterpolatedStringHandlerArgument(nameof(holds))] ref TextIfBroken detail)
        => _simulation.World.Require(holds, property, ref detail);

    /// <summary>The part of its sender's log that a replica was shown in one epoch.</summary>
    private sealed class Offers
    {
        /// <summary>The first floor that was sent. A restart of the sender may raise it.</summary>
        public long Floor { get; init; }

        public long Last { get; private set; }

        public Dictionary<long, UInt128> Hashes { get; } = [];

        public void Add(Append m)
        {
            Hashes[m.Previous.Index] = m.PreviousHash;
            foreach (var entry in m.Entries)
                Hashes[entry.Index] = entry.Hash;
            Last = Math.Max(Last, m.Previous.Index + m.Entries.Count);
        }
    }
}
