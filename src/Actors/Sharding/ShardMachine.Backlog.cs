using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;

namespace Actors.Sharding;

internal sealed partial class ShardMachine : IHasBacklog
{
    public IBacklogRows? Rows =>
        (Inner as IHasBacklog)?.Rows is { } rows ? new ShardRows(rows, _instances, _range, order, Inner is KeyValueMachine) : null;

    /// <summary>Shows each row of the backlog to the user's state machine within its shard key.</summary>
    private sealed class ShardRows(IBacklogRows rows, MachineInstances instances, RangeKeeper range, PlaceOrder order, bool hasKeys)
        : IBacklogRows
    {
        /// <summary>The instance that took the last step, and its rows. They also handle the refusal of that step.</summary>
        private (IStateMachine? Machine, IBacklogRows Rows) _taker;

        public bool MayHaveEffects => rows.MayHaveEffects;

        public bool MayLackMarks => rows.MayLackMarks;

        public bool NeedsWallTime(ReadOnlySpan<byte> command) => TrySplit(command, out _, out var request) && rows.NeedsWallTime(request);

        public bool TimerAddsData(byte[] key, IStateReader state) => rows.TimerAddsData(Inner(key), ReaderOf(key, state));

        public bool MayHaveMark(ReadOnlySpan<byte> key) => SpaceLength(key) is >= 0 and var length && rows.MayHaveMark(key[length..]);

        public BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => rows.MarkOf(key[SpaceLength(key)..], value);

        public bool Serves(ReadOnlySpan<byte> key, IStateReader state) => range.OwnerIn(state).Served?.Contains(key) is true;

        public void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context)
        {
            if (SpaceLength(key) >= 0)
                rows.Pause(Inner(key), value, plan, new SpaceContext(context, SpaceOf(key), order, null));
        }

        public string? Take(BacklogStep step, ApplyContext context)
        {
            var machine = instances.For(context);
            if (machine != _taker.Machine)
                _taker = (machine, ((IHasBacklog)machine).Rows!);
            range.RequireServed(step.Key, context.State);
            return _taker.Rows.Take(step with { Key = Inner(step.Key) }, ContextOf(step, context));
        }

        public void OnRefused(BacklogStep step, string reason, ApplyContext context) =>
            _taker.Rows.OnRefused(step with { Key = Inner(step.Key) }, reason, ContextOf(step, context));

        public bool TryPostpone(BacklogStep step, string reason, ApplyContext context) =>
            step.Kind is StepKind.Complete
            && _taker.Rows.TryPostpone(step with { Key = Inner(step.Key) }, reason, ContextOf(step, context));

        public string Describe(byte[] key, byte[] value, IStateReader state) =>
            (hasKeys ? "" : $"{KeyValueText.Describe(order.ShardKeyIn(SpaceOf(key)))}: ")
            + rows.Describe(Inner(key), value, ReaderOf(key, state));

        public byte[] IdentityOf(byte[] key, IStateReader state) => rows.IdentityOf(Inner(key), ReaderOf(key, state));

        public string? TargetOf(byte[] key, IStateReader state) => rows.TargetOf(Inner(key), ReaderOf(key, state));

        public Envelope? EnvelopeOf(byte[] key, IStateReader state) => rows.EnvelopeOf(Inner(key), ReaderOf(key, state));

        public EffectOffer? EffectOf(byte[] key, IStateReader state) => rows.EffectOf(Inner(key), ReaderOf(key, state));

        public StoredTrace TraceOf(byte[] key, IStateReader state) => rows.TraceOf(Inner(key), ReaderOf(key, state));

        public byte[]? Sweep(byte[] from, ref int budget, ApplyContext context)
        {
            var owner = range.OwnerIn(context.State);
            if (owner.IsInDoubt || owner.Move is not null)
                throw new NotNowException("a hash range is being handed over");
            if (owner.Own is not { } own)
                return null;
            for (var next = from.AsSpan().SequenceCompareTo(own.From) > 0 ? from : own.From; ; budget--)
            {
                var isAtEnd = next is null || (own.To is not null && next.AsSpan().SequenceCompareTo(own.To) >= 0);
                if (isAtEnd || context.State.Scan(next!, own.To).FirstOrDefault().Key is not { } key)
                    return null;
                if (budget <= 0)
                    return next;
                var space = SpaceOf(key);
                var within = next.AsSpan().StartsWith(space) ? next![space.Length..] : [];
                var rest = rows.Sweep(within, ref budget, new SpaceContext(context, space, order, null));
                if (rest is not null)
                    return [.. space, .. rest];
                next = PlaceRange.Under(space).To;
            }
        }

        private SpaceReader ReaderOf(byte[] key, IStateReader state) => new(state, SpaceOf(key), order);

        private SpaceContext ContextOf(BacklogStep step, ApplyContext context) =>
            new(context, SpaceOf(step.Key), order, range.NotesOf(context));

        private int SpaceLength(ReadOnlySpan<byte> key) => hasKeys ? order.LengthIn(key) : order.SpaceLengthIn(key);

        private byte[] SpaceOf(byte[] key) => key[..SpaceLength(key)];

        private byte[] Inner(byte[] key) => key[SpaceLength(key)..];
    }
}
