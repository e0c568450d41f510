using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>A reader's lease ends soon.</summary>
internal sealed class LeaseIsWanted : INoSerializationVerificationNeeded, IDeadLetterSuppression
{
    public static readonly LeaseIsWanted Instance = new();
}

/// <summary>Keeps the <see cref="MemberLease"/> of one replica in step with its log and its views.</summary>
internal sealed class MemberLeaseKeeper
{
    private readonly ReplicaContext _context;
    private readonly IServesCopies _machine;
    private readonly Applier _applier;
    private readonly MemberLease _lease;
    private bool _mustReview = true;

    /// <summary>The last entry after which the group may have begun or ended its copies.</summary>
    private long _reviewAt;

    /// <summary>As <see cref="_reviewAt"/>, without views.</summary>
    private long _mayBeginAt;

    public MemberLeaseKeeper(ReplicaContext context, IServesCopies machine, Applier applier, ReplicatedLog log)
    {
        _context = context;
        _machine = machine;
        _applier = applier;
        _lease = new MemberLease(context.Environment.Clock, () => context.Self.Tell(LeaseIsWanted.Instance, ActorRefs.NoSender));
        log.Added += OnEntry;
        context.Environment.MemberLeases[context.Settings.Id] = _lease;
    }

    public bool IsInUse => _lease.IsInUse;

    /// <summary>True when another member may have a lease. It may have applied more than this one.</summary>
    public bool MayBeInUse => _mayBeginAt > _applier.Position.Index || _machine.AllowsCopies(_applier.State);

    /// <summary>Call it after each message, and so before the acknowledgement of its entries.</summary>
    /// <param name="awaitedSince">Until that time, at least, each write has waited for this member. Null when it is not awaited.</param>
    public void Update(TimeSpan? awaitedSince)
    {
        var applied = _applier.Position.Index;
        if (_mustReview && applied >= _reviewAt)
        {
            _mustReview = false;
            _lease.Use(_machine.AllowsCopies(_applier.State));
        }

        _lease.Publish(applied, _mustReview || !_lease.IsInUse ? null : awaitedSince + MemberLease.Duration);
    }

    public void Stop()
    {
        _lease.Publish(applied: 0, endsAt: null);
        _context.Environment.MemberLeases.TryRemove(KeyValuePair.Create(_context.Settings.Id, _lease));
    }

    private void OnEntry(LogEntry entry)
    {
        _lease.Marking = entry.Index;
        var movesParcels = entry is { Kind: EntryKind.Operation, Payload.Span: [(byte)OperationKind.BacklogSteps, ..] };
        if (entry.Kind is EntryKind.Register || movesParcels)
            return;
        if (entry.Kind is EntryKind.Command && !_machine.BeginsCopies(entry.Payload.Span))
        {
            if (_lease.IsInUse && !TryMarkChanges(entry))
                _lease.MarkAllChanged();
            return;
        }

        _lease.MarkAllChanged();
        _mustReview = true;
        _reviewAt = entry.Index;
        if (entry.Kind is EntryKind.Command or EntryKind.Operation)
            _mayBeginAt = entry.Index;
    }

    private bool TryMarkChanges(LogEntry entry)
    {
        try
        {
            return _machine.TryMarkChanges(entry.Payload, _lease);
        }
        catch (MalformedException)
        {
            return false;
        }
    }
}
