using Actors.Replication;
using Actors.Typed.Messaging;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The row by which the backlog knows the first effect of an <see cref="EffectOutbox"/>.</summary>
/// <param name="Time">When the effect could begin, or when its claim or pause ends.</param>
internal sealed record EffectHead(BacklogList List, long Time)
{
    /// <summary>The number of claims by handlers.</summary>
    public int Attempts { get; init; }

    /// <summary>The claim of the call that runs; 0 for none.</summary>
    public long Claim { get; init; }

    /// <summary>True from a handler's first claim on. No actor gets the effect then.</summary>
    public bool IsOfHandler { get; init; }

    /// <summary>The last failure.</summary>
    public string Trouble { get; init; } = "";

    public static EffectHead? In(IStateReader state) => state.Get(RowKeys.EffectHead) is { } value ? Decode(value) : null;

    public static EffectHead Decode(byte[] value)
    {
        var row = WaitingRow.Decode(value);
        var r = new ByteReader(row.Command);
        return new(row.List, row.Time) { Attempts = r.Int32(), Claim = r.Int64(), IsOfHandler = r.Bool(), Trouble = row.Trouble };
    }

    public void SaveTo(IStateSpace state) => state.Put(RowKeys.EffectHead, Encode());

    public byte[] Encode()
    {
        var w = new ByteWriter(16);
        w.Int32(Attempts);
        w.Int64(Claim);
        w.Bool(IsOfHandler);
        return new WaitingRow(List, Time, w.Memory) { Trouble = Trouble }.Encode();
    }
}

/// <summary>What a handler gets beside the value of an effect. An effect of an earlier level has none.</summary>
/// <param name="Key">The application's own key.</param>
internal sealed record EffectNote(UInt128 Id, string? Key, StoredTrace Trace)
{
    private const int HasKey = 1;
    private const int HasContext = 2;

    /// <inheritdoc cref="MachineCall.CallerContext"/>
    public string CallerContext { get; init; } = "";

    public static EffectNote Decode(byte[] value)
    {
        var r = new ByteReader(value);
        var id = r.UInt128();
        var fields = r.Byte();
        var key = (fields & HasKey) != 0 ? r.Text() : null;
        var context = (fields & HasContext) != 0 ? r.Text() : "";
        return new(id, key, StoredTrace.Read(ref r)) { CallerContext = context };
    }

    public byte[] Encode()
    {
        var w = new ByteWriter(64);
        w.UInt128(Id);
        var keyFlag = Key is null ? 0 : HasKey;
        w.Byte((byte)(CallerContext.Length > 0 ? keyFlag | HasContext : keyFlag));
        if (Key is not null)
            w.Text(Key);
        if (CallerContext.Length > 0)
            w.Text(CallerContext);
        Trace.Write(w);
        return w.ToArray();
    }
}
