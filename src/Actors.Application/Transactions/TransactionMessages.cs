using System.IO.Hashing;
using System.Runtime.InteropServices;
using Actors.EntityRuntime;
using Actors.Persistence.EntityStore;
using Actors.Persistence.TransactionStore;
using Actors.Wire;
using Akka.Actor;
using Akka.Event;

namespace Actors.Transactions;

/// <summary>One instance of an entity. A signal goes straight to it, past its shard.</summary>
/// <param name="known">Null when the path has come from another process.</param>
internal sealed class EntityInstance(string path, IActorRef? known = null)
{
    private IActorRef? _actor = known;

    public string Path => path;

    public void Tell(TransactionSignal signal, ExtendedActorSystem system, IActorRef? sender = null) =>
        (_actor ??= system.Provider.ResolveActorRef(path)).Tell(signal, sender);
}

/// <summary>One run of a transactional handler.</summary>
/// <param name="Id">Random and positive.</param>
/// <param name="Age">It stays in all runs of a request. The lower one wins a conflict.</param>
/// <param name="Name">That of the root, such as <c>Order '7'</c>.</param>
internal sealed record RunInfo(long Id, long Age, string Name, EntityInstance Root)
{
    /// <summary>The number of the request's earlier runs.</summary>
    public int Number { get; init; }

    /// <summary>True after a run whose reads were outdated. Nothing could validate a long reader of busy entities otherwise.</summary>
    public bool HoldsReads { get; init; }

    /// <summary>True when the handler may have run without the mark, so that its asks may have receipts.</summary>
    public bool MayHaveRun { get; init; }

    public static RunInfo Read(ref ByteReader reader) => new(reader.Int64(), reader.Int64(), reader.Text(), new(reader.Text()))
    {
        Number = reader.Int32(),
        HoldsReads = reader.Bool(),
        MayHaveRun = reader.Bool(),
    };

    public bool IsOlderThan(RunInfo other) => (Age, Id).CompareTo((other.Age, other.Id)) < 0;

    public void Write(ByteWriter writer)
    {
        writer.Int64(Id);
        writer.Int64(Age);
        writer.Text(Name);
        writer.Text(Root.Path);
        writer.Int32(Number);
        writer.Bool(HoldsReads);
        writer.Bool(MayHaveRun);
    }
}

/// <summary>What makes an <see cref="EntityRequest"/> a part of a run.</summary>
/// <param name="Turn">Random and positive. A repetition has the same one.</param>
/// <param name="KeptTurns">By <see cref="HashOf"/>: the last turn of each changed entity that was not left out.</param>
internal sealed record TransactionAsk(RunInfo Run, long Turn, IReadOnlyDictionary<long, long> KeptTurns)
{
    public static long HashOf(string persistenceId) => (long)XxHash64.HashToUInt64(MemoryMarshal.AsBytes(persistenceId.AsSpan()));

    public static TransactionAsk Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        Dictionary<long, long> kept = [];
        var ask = new TransactionAsk(RunInfo.Read(ref reader), reader.Int64(), kept);
        while (reader.Remaining > 0)
            kept[reader.Int64()] = reader.Int64();
        return ask;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter();
        Run.Write(bytes);
        bytes.Int64(Turn);
        foreach (var (entity, turn) in KeptTurns)
        {
            bytes.Int64(entity);
            bytes.Int64(turn);
        }

        return bytes.Memory;
    }
}

/// <summary>What an answer tells of one entity that has taken part.</summary>
/// <param name="Turn">The one that has made the draft; 0 without a draft.</param>
/// <param name="IsHeld">True when the entity waits for the end of the run.</param>
internal sealed record TransactionPart(JournalPart Stored, EntityInstance Instance, long Turn, bool IsHeld)
{
    public string Id => Stored.PersistenceId;

    public bool HasDraft => Stored.Draft is not null;

    public static TransactionPart Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new TransactionPart(JournalPart.Read(ref reader), new(reader.Text()), reader.Int64(), reader.Bool());
    }

    public TransactionPart AsRead() => HasDraft ? this with { Stored = Stored with { Draft = null }, Turn = 0 } : this;

    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter(256 + (Stored.Draft?.Commit.Bytes.Length ?? 0));
        Stored.Write(bytes);
        bytes.Text(Instance.Path);
        bytes.Int64(Turn);
        bytes.Bool(IsHeld);
        return bytes.Memory;
    }
}

/// <summary>The numbers are on the wire.</summary>
internal enum SignalKind : byte
{
    /// <summary>From the root: the run has ended, and one turn of the entity is stored.</summary>
    Stored = 1,

    /// <summary>From the root alone: no draft of the entity is stored, or ever will be.</summary>
    Aborted = 2,

    /// <summary>Only the journal knows what becomes of the draft.</summary>
    GiveUp = 3,

    /// <summary>To the root: an older run waits for an entity that this one holds.</summary>
    Yield = 4,

    /// <summary>To the root, which answers with <see cref="Alive"/> or with the end of the run.</summary>
    Probe = 5,
    Alive = 6,

    /// <summary>From an operator's view. The answer's reason names the holder.</summary>
    WhoHolds = 7,
}

/// <summary>A message between the root of a run and an entity that it has asked.</summary>
internal sealed record TransactionSignal(SignalKind Kind, long Run) : EntityMessage, IDeadLetterSuppression
{
    /// <summary>The turn that is stored.</summary>
    public long Turn { get; init; }

    /// <summary>The new version, or the one that the journal has refused.</summary>
    public long Version { get; init; }

    /// <summary>Why the journal has refused this very entity; usually null.</summary>
    public CommitResult? Refusal { get; init; }

    public static TransactionSignal Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return new TransactionSignal((SignalKind)reader.Byte(), reader.Int64())
        {
            Turn = reader.Int64(),
            Version = reader.Int64(),
            Refusal = reader.Byte() is > 0 and var refusal ? (CommitResult)refusal : null,
        };
    }

    public override ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ByteWriter(32);
        bytes.Byte((byte)Kind);
        bytes.Int64(Run);
        bytes.Int64(Turn);
        bytes.Int64(Version);
        bytes.Byte((byte)(Refusal ?? 0));
        return bytes.Memory;
    }
}
