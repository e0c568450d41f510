using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting;

/// <summary>An actor that keeps its state in a replicated <see cref="StateMachine{TCommand, TReply, TEffect}"/>. Start one on each node: together they behave as one actor.</summary>
/// <remarks>
/// The actor submits each <typeparamref name="TCommand"/> that it receives, one at a time. The sender gets the reply, or a <see cref="Status.Failure"/> with an <see cref="OperationFailedException"/>.
/// A reply of null arrives as <see cref="Status.Success"/>.
/// </remarks>
/// <param name="group">The group of the state machine.</param>
/// <param name="codec">The codec of the state machine; null for JSON.</param>
public abstract class ReplicatedActor<TCommand, TReply, TEffect>(IReplicatedGroup group, IValueCodec? codec = null) : UntypedActor
{
    private readonly IValueCodec _codec = LosslessJson.For(codec);
    private EffectRunner? _effects;
    private Jobs? _jobs;

    /// <summary>The client of the group, for queries.</summary>
    protected TypedGroup<TCommand, TReply> Group { get; } = new(group, codec);

    /// <summary>How long an effect may take before an actor begins it again. Default 10 s.</summary>
    protected virtual TimeSpan EffectTimeout => TimeSpan.FromSeconds(10);

    /// <summary>Carries out an effect of a committed command. One of the group's actors gets each effect, in the order of the commands.</summary>
    /// <remarks>An effect is repeated only if the group has not heard of its success within <see cref="EffectTimeout"/>, for example after an exception or a crash.</remarks>
    /// <param name="effect">The value that the state machine emitted.</param>
    /// <param name="number">
    /// Counts the effects of the group from 1, and jumps after a restore or a loss. A repetition has the same number, so that its receiver
    /// can ignore it.
    /// </param>
    protected abstract Task OnEffectAsync(TEffect effect, long number);

    /// <inheritdoc/>
    public override void AroundPreStart()
    {
        base.AroundPreStart();
        StartEffects();
    }

    /// <inheritdoc/>
    public override void AroundPreRestart(Exception cause, object message)
    {
        StopEffects();
        base.AroundPreRestart(cause, message);
    }

    /// <inheritdoc/>
    public override void AroundPostRestart(Exception cause, object message)
    {
        base.AroundPostRestart(cause, message);
        StartEffects();
    }

    /// <inheritdoc/>
    public override void AroundPostStop()
    {
        StopEffects();
        base.AroundPostStop();
    }

    /// <summary>Handles commands and effects. An override passes on the messages that it does not know.</summary>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due due: RunTask(() => CarryOutAsync(due)); break;
            case TCommand command: RunTask(() => SubmitAsync(command)); break;
            default: Unhandled(message); break;
        }
    }

    private void StartEffects()
    {
        var self = Self;
        _effects = new EffectRunner(group, TimeProvider.System, EffectTimeout, effect =>
        {
            var due = new Due(effect, new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
            self.Tell(due, ActorRefs.NoSender);
            return due.Done.Task;
        });
        var runner = _effects;
        _jobs = new Jobs(TimeProvider.System, Context.GetLogger());
        _jobs.Repeat($"carry out the effects of {group.Id}", EffectTimeout, _ => runner.RunAsync());
    }

    private void StopEffects()
    {
        _jobs?.Stop();
        _effects?.Stop();
    }

    private async Task SubmitAsync(TCommand command)
    {
        try
        {
            Sender.Tell((object?)await Group.SubmitAsync(command) ?? new Status.Success(null));       // null is not a message
        }
        catch (OperationFailedException e)
        {
            Sender.Tell(new Status.Failure(e));
        }

        _effects!.Wake();
    }

    private async Task CarryOutAsync(Due due)
    {
        if (!_effects!.IsInTime(due.Effect))
        {
            due.Done.SetResult(false);      // it waited in the mailbox, and another actor may have taken it
            return;
        }

        try
        {
            await OnEffectAsync(_codec.Decode<TEffect>(due.Effect.Value.Span), due.Effect.Number);
            due.Done.SetResult(true);
        }
        catch (Exception e)
        {
            Context.GetLogger().Error(e, "effect {0} of group '{1}' failed, and is repeated after {2} s; later effects wait", due.Effect.Number, group.Id, EffectTimeout.TotalSeconds);
            due.Done.SetResult(false);
        }
    }

    private sealed record Due(ClaimedEffect Effect, TaskCompletionSource<bool> Done) : INoSerializationVerificationNeeded;
}
