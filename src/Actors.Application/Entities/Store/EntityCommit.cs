using Actors.Persistence.IndexStore;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Persistence.EntityStore;

/// <summary>Sets a timer at the later of two times, or cancels it.</summary>
/// <param name="Payload">Empty cancels the timer.</param>
/// <param name="Delay">In milliseconds after the commit.</param>
/// <param name="Time">In milliseconds since 1970.</param>
internal sealed record TimerChange(string Name, ReadOnlyMemory<byte> Payload, long Delay = 0, long Time = 0);

/// <param name="Key">The application's own key.</param>
internal sealed record NewEffect(ReadOnlyMemory<byte> Payload, string? Key);

/// <summary>The first byte of the answer to a commit. Sessions store it, so the numbers stay.</summary>
internal enum CommitResult : byte
{
    Stored = 1,

    /// <summary>The writer has missed a change, and must read the entity again.</summary>
    Fenced = 2,

    /// <summary>See <see cref="EntityOutbox.Limit"/>.</summary>
    OutboxFull = 3,

    /// <summary>Another entity has a unique key. This and the next results come with the id of their index.</summary>
    Taken = 4,

    /// <summary>A unique index may lack keys, so it takes no new one.</summary>
    Incomplete = 5,

    /// <summary>After this and the next result, the same commit may be sent again.</summary>
    Undeclared = 6,
    Unclaimed = 7,

    /// <summary>Another instance of the entity may have started since the draft was made.</summary>
    TermEnded = 8,

    /// <summary>The run of a transaction can no longer be decided.</summary>
    Aborted = 9,
}

/// <summary>All that one request of an entity stores. The journal takes all of it, or nothing.</summary>
internal sealed class EntityCommit
{
    private enum Field
    {
        PersistenceId = 1,
        Head = 2,
        Highest = 3,
        FirstEvent = 4,
        Events = 5,
        Request = 6,
        Answer = 7,
        Handled = 8,
        Refusal = 9,
        Message = 10,
        Timer = 11,
        Effect = 12,
        Snapshot = 13,
        Trace = 14,
        Alias = 15,
        Erasure = 16,
        Index = 20,
        TokenReceipt = 21,
    }

    public ReadOnlyMemory<byte> PersistenceId { get; set; }

    /// <summary>The new head, with the version that the writer has seen.</summary>
    public EntityHead Head { get; set; } = EntityHead.None;

    /// <summary>The highest event that the writer has seen. An ordinary actor changes no version.</summary>
    public long Highest { get; set; }

    public long FirstEvent { get; set; }

    /// <summary>Their number and their records, as in a plain write. Empty for none.</summary>
    public ReadOnlyMemory<byte> Events { get; set; }

    /// <summary>Given when <see cref="Answer"/> is stored as a receipt.</summary>
    public RequestId? Request { get; set; }

    /// <summary>A second id of that receipt; usually null. It needs level 9.</summary>
    public RequestId? Alias { get; set; }

    public ReadOnlyMemory<byte> Answer { get; set; }

    /// <summary>The number of an <see cref="ErasureMark"/> among its events; usually 0. It needs level 9.</summary>
    public long Erasure { get; set; }

    /// <summary>The number of the parcel that leaves the inbox; 0 for the request of a caller.</summary>
    public long Handled { get; set; }

    /// <summary>Why the handler has refused that parcel; usually null.</summary>
    public string? Refusal { get; set; }

    /// <summary>Those of the asks with tokens in a transaction. They need level 10.</summary>
    public List<(RequestId Token, ReadOnlyMemory<byte> Answer)> TokenReceipts { get; } = [];

    public List<Parcel> Messages { get; } = [];

    public List<TimerChange> Timers { get; } = [];

    public List<NewEffect> Effects { get; } = [];

    /// <summary>All rows of the entity after this commit, for each index that its writer knows. They need level 10.</summary>
    public List<RowSet> Indexes { get; set; } = [];

    public EntitySnapshot? Snapshot { get; set; }

    public StoredTrace Trace { get; set; }

    /// <summary>The number of its messages, timers and effects.</summary>
    public int BacklogItems => Messages.Count + Timers.Count + Effects.Count;

    /// <exception cref="MalformedException">A field is damaged or unknown. To pass over it would store half of a request.</exception>
    public static EntityCommit Decode(ReadOnlyMemory<byte> bytes)
    {
        var commit = new EntityCommit();
        for (var field = new FieldReader(bytes); field.Next();)
        {
            switch ((Field)field.Number)
            {
                case Field.Highest: commit.Highest = field.Int64(); break;
                case Field.FirstEvent: commit.FirstEvent = field.Int64(); break;
                case Field.Handled: commit.Handled = field.Int64(); break;
                case Field.Erasure: commit.Erasure = field.Int64(); break;
                case Field.Refusal: commit.Refusal = field.Text(); break;
                default: commit.Read((Field)field.Number, field.Bytes()); break;
            }
        }

        return commit;
    }

    public void Write(ByteWriter writer)
    {
        var fields = new FieldWriter(writer);
        var part = new ByteWriter(64);
        fields.Bytes((int)Field.PersistenceId, PersistenceId.Span);
        fields.Int64((int)Field.Highest, Highest);
        fields.Int64((int)Field.FirstEvent, FirstEvent);
        fields.Bytes((int)Field.Events, Events.Span);
        fields.Int64((int)Field.Handled, Handled);
        Head.Write(part);
        EndPart(Field.Head);
        Trace.Write(part);
        EndPart(Field.Trace);
        if (Request is { } request)
        {
            fields.Bytes((int)Field.Request, request.Encode());
            fields.Bytes((int)Field.Answer, Answer.Span);
        }

        if (Alias is { } alias)
            fields.Bytes((int)Field.Alias, alias.Encode());
        if (Erasure > 0)
            fields.Int64((int)Field.Erasure, Erasure);
        if (Refusal is not null)
            fields.Text((int)Field.Refusal, Refusal);
        if (Snapshot is not null)
            fields.Bytes((int)Field.Snapshot, Snapshot.Encode());
        foreach (var rows in Indexes)
            fields.Bytes((int)Field.Index, rows.Encode().Span);
        foreach (var message in Messages)
            fields.Bytes((int)Field.Message, message.Encode());
        foreach (var (token, answer) in TokenReceipts)
        {
            part.Block(token.Encode());
            part.Block(answer.Span);
            EndPart(Field.TokenReceipt);
        }

        foreach (var timer in Timers)
        {
            part.Text(timer.Name);
            part.Block(timer.Payload.Span);
            part.Int64(timer.Delay);
            part.Int64(timer.Time);
            EndPart(Field.Timer);
        }

        foreach (var effect in Effects)
        {
            part.Block(effect.Payload.Span);
            part.Bool(effect.Key is not null);
            part.Text(effect.Key ?? "");
            EndPart(Field.Effect);
        }

        void EndPart(Field field)
        {
            fields.Bytes((int)field, part.Written);
            part.Truncate(0);
        }
    }

    private void Read(Field field, ReadOnlyMemory<byte> bytes)
    {
        var part = new ByteReader(bytes);
        switch (field)
        {
            case Field.PersistenceId: PersistenceId = bytes; break;
            case Field.Head: Head = EntityHead.Read(ref part); break;
            case Field.Events: Events = bytes; break;
            case Field.Request: Request = RequestId.Decode(bytes); break;
            case Field.Alias: Alias = RequestId.Decode(bytes); break;
            case Field.Answer: Answer = bytes; break;
            case Field.Message: Messages.Add(Parcel.Decode(bytes)); break;
            case Field.Timer: Timers.Add(new TimerChange(part.Text(), part.Block(), part.Int64(), part.Int64())); break;
            case Field.Effect: Effects.Add(new NewEffect(part.Block(), part.Bool() ? part.Text() : null)); break;
            case Field.Snapshot: Snapshot = EntitySnapshot.Decode(bytes); break;
            case Field.Index: Indexes.Add(RowSet.Decode(bytes)); break;
            case Field.TokenReceipt: TokenReceipts.Add((RequestId.Decode(part.Block()), part.Block())); break;
            case Field.Trace: Trace = StoredTrace.Read(ref part); break;
            default: throw new MalformedException($"the commit of an entity has the unknown field {field:D}");
        }
    }
}
