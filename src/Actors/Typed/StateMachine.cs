using System.Buffers;
using System.Text.Json;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Typed.Messaging;

namespace Actors.Typed;

/// <summary>A state machine with typed commands. Its state is in named collections. <see cref="TypedGroup{TCommand, TReply}"/> is its client.</summary>
/// <remarks>
/// Without <see cref="RunsOnce"/>, the rules of <see cref="IStateMachine"/> apply. A collection has no data of its own, so a field may
/// keep it. A command that changes a value of a collection must store it again, or it is refused.
/// </remarks>
/// <param name="codec">Null for <see cref="JsonCodec.Default"/>.</param>
public abstract class StateMachine<TCommand, TReply>(IValueCodec? codec = null)
    : IStateMachine, ITakesCommands<TCommand>, IEmitsEffects, IHasBacklog, IMayRunOnce, ITypedMachine, INamesRows, ITakesBatches,
        IPrefetches, IHasContracts
{
    /// <inheritdoc/>
    public virtual byte HighestLevel => 1;

    /// <summary>True when only the leader runs the commands, and all replicas install their changes. A group cannot switch back.</summary>
    /// <remarks>
    /// The code may then use clocks and random numbers, and its logic may change with each release. Queries go to another instance.
    /// A command runs again if its leader fails before the commit.
    /// The caller gets the type and message of any exception. A failure of the store, a full outbox or too large a change ends the
    /// command even if it is caught. Register the class itself: inside another state machine, it takes its replica out of service.
    /// </remarks>
    protected virtual bool RunsOnce => false;

    /// <inheritdoc cref="IStateReader.Level"/>
    protected int Level => Guarded.State.Level;

    /// <summary>The index and the log time of the command. A query has no context.</summary>
    protected ApplyContext Context => Guarded.Context;

    internal IValueCodec ClientCodec => Call.ClientCodec;

    /// <summary>Null for a state machine without effects.</summary>
    internal virtual Type? EffectType => null;

    (Type? Effect, Type Command, IValueCodec Codec) IEmitsEffects.Contract => (EffectType, typeof(TCommand), ClientCodec);

    Type IEmitsEffects.ReplyType => typeof(TReply);

    private protected MachineCall Call { get; } = new(codec ?? JsonCodec.Default);

    private protected GuardedCall Guarded => Call.Guarded;

    MachineCall ITypedMachine.Call => Call;

    /// <summary>Null for a state machine that sends no messages.</summary>
    private protected virtual Action<ReturnedMessage>? ReturnHandler => null;

    IBacklogRows IHasBacklog.Rows => new TypedRows(Call, ApplyFromBacklog, CommandAddsData, ReturnHandler, EffectType is not null);

    bool IMayRunOnce.RunsOnce => RunsOnce;

    private FormerNameAttribute[] Renames => field ??= FormerNameAttribute.Of(GetType());

    private Func<ReadOnlySpan<byte>, byte[]> ApplyEncoded => field ??= ApplyCommand;

    /// <inheritdoc/>
    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        ArgumentNullException.ThrowIfNull(context);

        // A refusal would split the replicas during a roll-out.
        var isWrapped = RunsOnce && context.RunsEverywhere;
        InvariantViolation.Require(!isWrapped, $"{GetType().Name} cannot run once inside another state machine: add the class itself");
        Call.Begin(context.State, context);
        reply.Write(Answer(command));
    }

    /// <inheritdoc/>
    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        Call.Begin(state, null);
        if (Call.Projection is { } projection && query is [(byte)TypedRequest.Query or (byte)TypedRequest.Command, ..])
            CatchUpMark.RequireCaughtUp(Call, projection);
        if (query is [(byte)TypedRequest.Inspect, ..])
            reply.Write(new InspectionReader(Call, ((IHasBacklog)this).Rows!).Answer(InspectionQuery.Decode(query)));
        else if (query is [(byte)TypedRequest.Project, (byte)ProjectStep.HasCaughtUp, .. var slice])
            reply.Write(CatchUpMark.Answer(Call, slice.ToArray()));
        else
            reply.Write(query is [(byte)TypedRequest.Query, ..] ? AnswerQuery(query) : Answer(query));
    }

    QueryReads IPrefetches.ReadsOf(ReadOnlySpan<byte> query) =>
        query is [(byte)TypedRequest.Inspect, ..] ? QueryReads.Scan : QueryReads.InPlace;

    Prefetch IPrefetches.PrefetchOf(ReadOnlyMemory<byte> query, IStateReader state) =>
        stored => InspectionReader.Prefetch(InspectionQuery.Decode(query.Span), stored);

    /// <summary>Applies a command. For reads, implement <see cref="IAnswers{TQuery, TAnswer}"/>.</summary>
    /// <exception cref="CommandRejectedException">Undoes the changes of the command. The client gets the message.</exception>
    protected abstract TReply Apply(TCommand command);

    /// <summary>The level that introduced <paramref name="command"/>. Below that level the command is refused, in the same words as by a version that cannot read it.</summary>
    protected virtual int LevelOf(TCommand command) => 1;

    /// <summary>False for a command that only deletes data. The group takes such commands even when its disks are full.</summary>
    /// <remarks>Decide by the command alone, without the state. With <see cref="RunsOnce"/>, the measured growth counts instead.</remarks>
    protected virtual bool AddsData(TCommand command) => true;

    /// <summary>The dictionary with this name. It is empty at first.</summary>
    protected StateDictionary<TKey, TValue> Dictionary<TKey, TValue>(string name) where TKey : notnull =>
        new(CellsOf(CellKind.Dictionary, name));

    /// <summary>The list with this name. It is empty at first.</summary>
    protected StateList<T> List<T>(string name) => new(CellsOf(CellKind.List, name));

    /// <summary>The set with this name. It is empty at first.</summary>
    protected StateSet<T> Set<T>(string name) where T : notnull => new(CellsOf(CellKind.Set, name));

    /// <summary>The counter with this name. It is 0 at first.</summary>
    protected StateCounter Counter(string name) => new(CellsOf(CellKind.Counter, name));

    private TypedCells CellsOf(CellKind kind, string name) => new(Guarded, kind, FormerNameAttribute.StoredNameOf(name, Renames));

    string INamesRows.OwnerOf(ReadOnlySpan<byte> key) => Cells.OwnerOf(key);

    byte[] ITakesCommands<TCommand>.Encode(TCommand command) => LosslessJson.EncodeCommand(command, Call.ClientCodec);

    bool IStateMachine.AddsData(ReadOnlySpan<byte> command) => command is [(byte)TypedRequest.Command, .. var bytes]
        ? CommandAddsData(bytes)
        : command is not [(byte)TypedRequest.ClaimEffect or (byte)TypedRequest.DeleteShardKey, ..];

    bool IMayRunOnce.IsSingleCall(ReadOnlySpan<byte> command) => command is [(byte)TypedRequest.Command, ..];

    List<BatchPart>? ITakesBatches.PartsOf(ReadOnlyMemory<byte> command) => ProjectedState.PartsOf(command);

    private bool CommandAddsData(ReadOnlySpan<byte> bytes) => AddsData(ClientCodec.Decode<TCommand>(bytes));

    private Exception Unknown(Exception? cause = null)
    {
        var level = Call.State.Level;
        var line = $"{MachineCall.UnknownCommand} at level {level}: check the client's types and codec, or upgrade all nodes";
        return Call.IsRecorded ? new NotNowException(line, cause) { AwaitsUpgrade = true } : new CommandRejectedException(line, cause);
    }

    private TCommand Read(ReadOnlySpan<byte> bytes)
    {
        if (!TryRead(bytes, out var command, out var cause) || LevelOf(command) > Level)
            throw Unknown(cause);
        Call.Command.RequireWholeCommand<TCommand>(bytes);
        return command;
    }

    private byte[] ApplyCommand(ReadOnlySpan<byte> bytes)
    {
        Call.Checks.CheckTypesOnce(Call, typeof(TCommand), typeof(TReply));
        using var scope = Call.OpenScope();
        var reply = Call.Codec.Encode(Apply(Read(bytes)));
        Call.Command.Complete();
        scope.Complete();
        return reply;
    }

    private byte[] AnswerQuery(ReadOnlySpan<byte> query)
    {
        using var scope = Call.OpenScope();
        var answer = QueryKind.Answer(this, query, Call.QueryCodec);
        scope.Complete();
        return answer;
    }

    private void ApplyProjected(ReadOnlySpan<byte> bytes) => Apply(Read(bytes));

    private ReadOnlySpan<byte> Answer(ReadOnlySpan<byte> request) => request switch
    {
        [(byte)TypedRequest.Command, .. var bytes] => Call.Run(new ApplicationCall(bytes, ApplyEncoded)),
        [(byte)TypedRequest.PeekEffect] => new EffectOutbox(Call).Peek(),
        [(byte)TypedRequest.ClaimEffect, .. var bytes] => new EffectOutbox(Call).Claim(bytes.ToArray()),
        [(byte)TypedRequest.Project, .. var bytes] when Call.State.LibraryLevel >= GroupLevel.Projections
            => ProjectedState.Answer(Call, bytes.ToArray(), ApplyProjected),
        [(byte)TypedRequest.DeleteShardKey, var senders, .. var cursor]
            when Call.State is { LibraryLevel: >= GroupLevel.ShardKeyDeletions, IsOfShardKey: true }
                && (cursor.IsEmpty || Call.State.LibraryLevel >= GroupLevel.RangeDeletions)
            => ShardKeyDeletion.Apply(Call, forgetsSenders: senders != 0, cursor.ToArray()),
        _ => throw Unknown(),
    };

    // An older version cannot read a command of a later level, and all versions must give the same answer.
    private void ApplyFromBacklog(ReadOnlySpan<byte> bytes, StepKind step)
    {
        var isReadable = TryRead(bytes, out var command, out var cause);
        if (isReadable && step is StepKind.Deliver && Call.Codec is LosslessJson json)
            isReadable = !json.IsUnrelated(bytes, command);
        if (!isReadable || LevelOf(command) > Level)
        {
            throw new NotNowException(
                $"the state machine does not know the command at level {Level}: check its type, or upgrade all nodes", cause);
        }

        Call.Command.RequireWholeCommand<TCommand>(bytes);
        Apply(command);
    }

    // A command's own constructor may throw. No roll-out cures that, so a class that runs once does not wait for one.
    private bool MeansUnreadable(Exception e) =>
        Call.IsRecorded && Call.Codec is LosslessJson ? e is JsonException or NotSupportedException : e is not OutOfMemoryException;

    private bool TryRead(ReadOnlySpan<byte> bytes, out TCommand command, out Exception? cause)
    {
        cause = null;
        try
        {
            command = Call.Codec.Decode<TCommand>(bytes);
            return command is not null;
        }
        catch (Exception e) when (MeansUnreadable(e))
        {
            command = default!;
            cause = e;
            return false;
        }
    }
}

/// <summary>A typed state machine with effects outside the group, such as a mail. See <see cref="IEffectHandler{TEffect}"/>.</summary>
/// <param name="codec">Null for <see cref="JsonCodec.Default"/>.</param>
public abstract class StateMachine<TCommand, TReply, TEffect>(IValueCodec? codec = null) : StateMachine<TCommand, TReply>(codec)
{
    internal override Type EffectType => typeof(TEffect);

    /// <summary>Stores an effect of at most 8,000 bytes with the other changes of the command. It stays in the state until it has been carried out.</summary>
    protected void Emit(TEffect effect) => Emit(effect, null);

    /// <summary>Stores an effect with a key of your own, such as an order's number. See <see cref="Effect{T}.Key"/>.</summary>
    protected void Emit(TEffect effect, string? key) => Guarded.Emit(effect, key);
}

/// <summary>A typed state machine, as its shard sees it.</summary>
internal interface ITypedMachine : INeedsNoGuard
{
    MachineCall Call { get; }
}

/// <summary>A typed state machine, as the handler of its effects sees it.</summary>
internal interface IEmitsEffects
{
    /// <summary>The type of the effects is null for a state machine that has none.</summary>
    (Type? Effect, Type Command, IValueCodec Codec) Contract { get; }

    Type ReplyType { get; }
}

/// <summary>The first byte of a request to a typed state machine. The numbers are in logs, so they stay.</summary>
internal enum TypedRequest : byte
{
    Command = 1,
    PeekEffect = 2,
    ClaimEffect = 3,
    Project = 4,
    Query = 5,
    DeleteShardKey = 6,
    Inspect = 7,
}
