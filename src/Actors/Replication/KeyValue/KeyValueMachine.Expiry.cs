using Actors.Replication.Backlog;
using Actors.Replication.Operations;

namespace Actors.Replication.KeyValue;

/// <summary>When a key expires, in milliseconds since 1970. A paused expiry waits for an operator.</summary>
internal readonly record struct KeyExpiry(long Due, bool IsPaused = false)
{
    /// <summary>The end of the year 9999.</summary>
    public const long Latest = 253_402_300_799_999;

    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(Due);
}

public sealed partial class KeyValueMachine : IHasBacklog
{
    IBacklogRows IHasBacklog.Rows => new ExpiringKeys();

    private static KeyExpiry? ExpiryAfter(long? milliseconds, ApplyContext context) => milliseconds is not { } time ? null
        : context.WallTime > 0 ? new KeyExpiry(Math.Min(context.WallTime + time, KeyExpiry.Latest))
        : throw new NotNowException("the group does not know the wall time yet");

    /// <summary>The record of a key that expires is its own timer.</summary>
    private sealed class ExpiringKeys : IBacklogRows
    {
        public bool NeedsWallTime(ReadOnlySpan<byte> command)
        {
            try
            {
                return TransactionCodec.IsTransaction(command)
                    && TransactionCodec.Read(command.ToArray()).Exists(step => step.TimeToLiveMs is not null);
            }
            catch (CommandRejectedException)
            {
                return false;
            }
        }

        public bool MayHaveMark(ReadOnlySpan<byte> key) => true;

        public BacklogMark? MarkOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
            KeyValueCodec.ExpiryOf(value) is var (due, isPaused) ? new(isPaused ? BacklogList.Paused : BacklogList.Timers, due) : null;

        public void Pause(byte[] key, byte[] value, RestorePlan? plan, ApplyContext context)
        {
            if (KeyValueCodec.ExpiryOf(value) is { } expiry)
                context.State.Put(key, KeyValueCodec.WithExpiry(value, expiry with { IsPaused = true }));
        }

        public string? Take(BacklogStep step, ApplyContext context)
        {
            if (step.Kind is StepKind.Deliver || (step.Kind is StepKind.Forget && context.State.LibraryLevel >= GroupLevel.ClosingChannels))
                return "the target is no typed state machine";
            if (context.State.Get(step.Key) is not { } record || KeyValueCodec.ExpiryOf(record) is not var (due, isPaused))
                return null;
            if (step.Kind is StepKind.Fire && !isPaused && due <= step.Reached)
                Remove(step.Key, context);
            else if (step.Kind is StepKind.Run or StepKind.Drop)
                context.State.Put(step.Key, KeyValueCodec.WithExpiry(record, step.Kind is StepKind.Run ? new KeyExpiry(due) : null));
            return null;
        }

        public string Describe(byte[] key, byte[] value, IStateReader state) => $"expiry of key {KeyValueText.Describe(key)}";
    }
}
