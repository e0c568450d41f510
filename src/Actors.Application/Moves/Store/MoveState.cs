using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Wire;

namespace Actors.Persistence.Moves;

/// <summary>What a move has made of a group. The numbers are stored, so they stay.</summary>
internal enum MovePhase : byte
{
    Open = 0,

    /// <summary>A target that takes copies, and serves no actor.</summary>
    Filling = 1,

    /// <summary>A source that serves reads, and takes no new work.</summary>
    Closed = 2,

    /// <summary>A source whose data is in the target.</summary>
    Moved = 3,
}

/// <summary>The part that one group has in a move.</summary>
/// <param name="Run">Counts the calls that have begun. A later one fences all earlier ones.</param>
/// <param name="Partner">The first group of the other journal. Empty when a source has gone back in time alone.</param>
internal sealed record MoveState(MovePhase Phase, long Run, string Partner)
{
    public const string Fenced = "another call of JournalMove has begun meanwhile: make one at a time";
    public const string HasMoved = "the journal has moved to";

    private static readonly byte[] Key = EntitySpace.SharedKey(EntityRow.Move);

    private enum Field
    {
        Phase = 1,
        Run = 2,
        Partner = 3,
        Origin = 4,
    }

    public static MoveState None { get; } = new(MovePhase.Open, Run: 0, Partner: "");

    /// <summary>Null unless the group was the target of a finished move.</summary>
    public MoveOrigin? Origin { get; init; }

    public string Refusal => Phase switch
    {
        MovePhase.Filling => $"the journal is an incomplete copy of '{Partner}': call JournalMove.CompleteAsync, or use that one",
        MovePhase.Closed => $"the journal is closed for its move to '{Partner}': if that has broken off, call JournalMove again",
        _ => $"{HasMoved} '{Partner}': use the plugins of that one, and call JournalMove.CompleteAsync again if it has not ended",
    };

    public static MoveState In(IStateReader state) => Decode(state.Get(Key));

    public static MoveState Decode(ReadOnlyMemory<byte> bytes)
    {
        var move = None;
        for (var field = new FieldReader(bytes); field.Next();)
        {
            move = (Field)field.Number switch
            {
                Field.Phase => move with { Phase = (MovePhase)field.Int64() },
                Field.Run => move with { Run = field.Int64() },
                Field.Partner => move with { Partner = field.Text() },
                Field.Origin => move with { Origin = MoveOrigin.Decode(field.Bytes()) },
                _ => move,
            };
        }

        return move;
    }

    /// <exception cref="NotNowException">A move keeps this command out. A refusal for good would count as an entity's decision.</exception>
    public static void AdmitCommand(JournalRequest request, IStateReader state)
    {
        // A probe of the group is an empty Skip.
        var addsNoWork = request is JournalRequest.Move or JournalRequest.Copy or JournalRequest.AddPart or JournalRequest.Found
            or JournalRequest.Skip or JournalRequest.ChangeRoster or JournalRequest.Subscribe or JournalRequest.ExpireKeptEvents
            or JournalRequest.DropKeptEvents or JournalRequest.NoteWaiter or JournalRequest.ChangeErasures
            or JournalRequest.SettleTransactions;
        if (!addsNoWork && PhaseOf(state) is not MovePhase.Open)
            throw new NotNowException(In(state).Refusal);
    }

    /// <exception cref="CommandRejectedException">A late write of an earlier run could replace newer data.</exception>
    public static void AdmitCopy(long run, IStateReader state)
    {
        if (In(state) is not { Phase: MovePhase.Filling } move || move.Run != run)
            throw new CommandRejectedException(Fenced);
    }

    /// <exception cref="CommandRejectedException">An actor, a list or a projection would take a part of the data for the whole.</exception>
    public static void AdmitQuery(JournalRequest request, IStateReader state)
    {
        var isOfUpkeep = request is JournalRequest.ReadMove or JournalRequest.ReadGroups or JournalRequest.ReadPart
            or JournalRequest.ListIds or JournalRequest.ListSnapshots or JournalRequest.ListHolders or JournalRequest.HasKeptEvents
            or JournalRequest.IsSubscriptionAtRest or JournalRequest.ReadImport or JournalRequest.ReadUpkeep
            or JournalRequest.ReadErasures or JournalRequest.ReadTransactions;
        if (!isOfUpkeep && request is not JournalRequest.ReadIds)       // that one reads the counters anyway, and checks them itself
            RequireAllData(PhaseOf(state), state);
    }

    /// <inheritdoc cref="AdmitQuery"/>
    public static void RequireAllData(MovePhase phase, IStateReader state)
    {
        if (phase is MovePhase.Filling or MovePhase.Moved)
            throw new CommandRejectedException(In(state).Refusal);
    }

    /// <exception cref="NotNowException">During a move, only the messages in channels reach their end.</exception>
    public static void AdmitStep(StepKind step, IStateReader state)
    {
        var isOfChannel = step is StepKind.Deliver or StepKind.Confirm or StepKind.Return or StepKind.Park or StepKind.Restamp
            or StepKind.Forget or StepKind.Close;
        if (!isOfChannel && PhaseOf(state) is not MovePhase.Open)
            throw new NotNowException(In(state).Refusal);
    }

    public static MovePhase PhaseOf(IStateReader state) => JournalCounters.Of(state).Move;

    /// <summary>The target may have events that this group has lost, and whose numbers it will use again.</summary>
    public static void DistrustCopy(IStateSpace state)
    {
        if (In(state) is { Run: > 0, Phase: MovePhase.Open or MovePhase.Closed } move)
            (move with { Partner = "" }).Save(state);
    }

    public byte[] Encode() => FieldWriter.Encode(fields =>
    {
        fields.Int64((int)Field.Phase, (long)Phase);
        fields.Int64((int)Field.Run, Run);
        fields.Text((int)Field.Partner, Partner);
        if (Origin is not null)
            fields.Bytes((int)Field.Origin, Origin.Encode());
    });

    public void Save(IStateSpace state)
    {
        state.Put(Key, Encode());
        (JournalCounters.Of(state) with { Move = Phase }).Save(state);
    }
}
