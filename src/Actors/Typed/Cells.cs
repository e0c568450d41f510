using System.Buffers.Binary;
using System.Text;
using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The command or query that a typed state machine is handling.</summary>
internal sealed class MachineCall(IValueCodec codec)
{
    /// <summary>How the refusal of a command that is unreadable or above the level begins. Sessions store it, so it stays.</summary>
    public static readonly StoredRefusal UnknownCommand = new("the state machine does not know this command", TextPosition.Start);

    private IStateReader? _state;
    private ApplyContext? _context;

    public IValueCodec Codec => State.LibraryLevel >= GroupLevel.LosslessJson ? QueryCodec : codec;

    public IValueCodec QueryCodec =>
        State.LibraryLevel < GroupLevel.WholeValues && codec is JsonCodec json ? json.WithoutTypeChecks : ClientCodec;

    public IValueCodec ClientCodec => LosslessJson.For(codec);

    public IStateReader State => _state ?? throw new InvalidOperationException("the state can be used only in Apply");

    public ApplyContext Context => _context ?? throw new CommandRejectedException("a query cannot change the state or use the context: submit it as a command");

    public StoredDataChecks Checks => field ??= new StoredDataChecks(this);

    /// <summary>False for a message, a return or a timer.</summary>
    public bool IsOfClient { get; private set; }

    /// <summary>True for an event that a rebuild repeats without its messages and effects.</summary>
    public bool IsReplay { get; set; }

    public void Begin(IStateReader state, ApplyContext? context, bool isOfClient = true) =>
        (_state, _context, IsOfClient) = (state, context, isOfClient);

    /// <summary>True in the look-ahead of a group that runs once.</summary>
    public bool IsRecorded => _context is CallRecorder;

    /// <summary>Calls the application. Where the leader has done that already, it installs the recorded result instead.</summary>
    public ReadOnlySpan<byte> Run(scoped ApplicationCall call)
    {
        if (_context is not { Record: { } record } context)
            return call.Run();
        if (record.Recorder is not { } recorder)
            return record.Install(context);
        Begin(recorder, recorder, IsOfClient);
        try
        {
            return recorder.Run(context, call);
        }
        finally
        {
            Begin(context.State, context, IsOfClient);
        }
    }

    /// <summary>As the other overload, for a call without a reply.</summary>
    public void Run(long origin, ReadOnlySpan<byte> input, Action<ReadOnlySpan<byte>> application)
    {
        Run(new ApplicationCall(input, WithoutReply, origin));

        byte[] WithoutReply(ReadOnlySpan<byte> bytes)
        {
            application(bytes);
            return [];
        }
    }

    /// <inheritdoc cref="CallRecorder.Abort"/>
    public Exception Abort(Exception exception) => (_context as CallRecorder)?.Abort(exception) ?? exception;
}

/// <summary>The first byte of the keys of a collection. The numbers are stored, so they stay.</summary>
internal enum CellKind : byte
{
    Dictionary = 1,
    List = 2,
    Set = 3,
    Counter = 4,
    Effects = 5,
    Offsets = 16,
}

/// <summary>The part of the state that belongs to one collection: a key for each item, and a key for their number.</summary>
internal sealed class Cells
{
    private const byte Item = 1;

    private readonly MachineCall _call;
    private readonly byte[] _prefix;
    private readonly string _name;

    public Cells(MachineCall call, CellKind kind, string name) => (_call, _prefix, _name) = (call, PrefixOf(kind, name), name);

    public IValueCodec Codec => _call.Codec;

    /// <summary>The number of items, or the value of a counter.</summary>
    public long Count
    {
        get => _call.State.Get(_prefix) is { } bytes ? NumberIn(bytes) : 0;
        set
        {
            if (value == 0)
                _call.Context.State.Delete(_prefix);
            else
                _call.Context.State.Put(_prefix, BytesOf(value));
        }
    }

    public static byte[] PrefixOf(CellKind kind, string name)
    {
        var prefix = new ByteWriter(32);
        prefix.Byte((byte)kind);
        prefix.Text(name);      // with its length, so that no name is the beginning of another one
        return prefix.ToArray();
    }

    /// <summary>Big-endian, so that numbers from 0 are in order as keys.</summary>
    public static byte[] BytesOf(long number)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    public static long NumberIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes);

    /// <summary>The name of the collection to which a stored key belongs.</summary>
    public static string NameIn(byte[] stored) => new ByteReader(stored.AsMemory(1)).Text();

    public bool IsCount(byte[] key) => key.AsSpan().SequenceEqual(_prefix);

    public byte[]? Get(byte[] key) => _call.State.Get(Full(key));

    /// <summary>Encodes a key for a look-up or a change. A changed encoding would only miss, so stored keys are sampled here.</summary>
    public byte[] EncodeKey<TKey>(TKey key)
    {
        _call.Checks.CheckKeys<TKey>(_name, this);
        return EncodeKeyUnchecked(key);
    }

    public byte[] EncodeKeyUnchecked<TKey>(TKey key) =>
        typeof(TKey) == typeof(OrderedKey) ? ((OrderedKey)(object)key!).ToBytes() : Codec.Encode(key);

    public TKey DecodeKey<TKey>(byte[] bytes) =>
        typeof(TKey) == typeof(OrderedKey) ? (TKey)(object)OrderedKey.Parse(Encoding.UTF8.GetString(bytes)) : Codec.Decode<TKey>(bytes);

    public T DecodeValue<T>(ReadOnlySpan<byte> bytes) => _call.Checks.DecodeValue<T>(_name, bytes);

    /// <summary>Returns true when the key is new.</summary>
    public bool Put(byte[] key, byte[] value)
    {
        var isNew = Get(key) is null;
        _call.Context.State.Put(Full(key), value);
        if (isNew)
            Count++;
        return isNew;
    }

    /// <summary>Returns true when the key was there.</summary>
    public bool Remove(byte[] key)
    {
        if (Get(key) is null)
            return false;
        _call.Context.State.Delete(Full(key));
        Count--;
        return true;
    }

    public void Clear()
    {
        _call.Context.State.DeleteRange(Full([]), [.. _prefix, Item + 1]);
        Count = 0;
    }

    public IEnumerable<(byte[] Key, byte[] Value)> All() => From([]);

    /// <summary>The items from <paramref name="key"/> on. The store seeks to the first one.</summary>
    public IEnumerable<(byte[] Key, byte[] Value)> From(byte[] key) =>
        _call.State.Scan(Full(key), [.. _prefix, Item + 1]).Select(pair => (pair.Key[(_prefix.Length + 1)..], pair.Value));

    private byte[] Full(byte[] key) => [.. _prefix, Item, .. key];
}
