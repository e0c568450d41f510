using Actors.Replication;
using Actors.Wire;

namespace Actors.Typed;

/// <summary>The state of the running call, as the library or the application sees it.</summary>
internal interface ICallState
{
    IStateReader State { get; }

    /// <exception cref="CommandRejectedException">The call is a query.</exception>
    ApplyContext Context { get; }

    /// <summary>Makes several reads and writes one access, which no other thread interrupts.</summary>
    StateAccess Enter() => default;
}

/// <summary>The command or query that a typed state machine is handling.</summary>
internal sealed class MachineCall(IValueCodec codec) : ICallState
{
    /// <summary>How the refusal of a command that is unreadable or above the level begins. Sessions store it, so it stays.</summary>
    public static readonly StoredRefusal UnknownCommand = new("the state machine does not know this command", TextPosition.Start);

    private IValueCodec _codec = codec;
    private IStateReader? _state;
    private ApplyContext? _context;

    public IValueCodec Codec => CodecAt(State.LibraryLevel);

    public IValueCodec QueryCodec => CodecAt(Math.Max(State.LibraryLevel, GroupLevel.LosslessJson));

    public IValueCodec ClientCodec => CodecAt(GroupLevel.Newest);

    public IStateReader State => _state ?? throw StateGuard.NoCall();

    public ApplyContext Context => _context ?? throw NoCommand();

    public StoredDataChecks Checks { get; private set; } = new();

    public CommandChecks Command => field ??= new CommandChecks(this);

    /// <summary>The application's only way to the state.</summary>
    public GuardedCall Guarded => field ??= new GuardedCall(this);

    public bool IsQuery => _context is null;

    /// <summary>False for a message, a return or a timer.</summary>
    public bool IsOfClient { get; private set; }

    /// <summary>True for an event that a rebuild repeats without its messages and effects.</summary>
    public bool IsReplay { get; set; }

    /// <summary>While a projection applies an event, the context of that event's request as JSON. Otherwise empty.</summary>
    public string CallerContext { get; set; } = "";

    /// <summary>The projection whose read model this is; null for any other state machine. Only queries depend on it.</summary>
    public string? Projection { get; set; }

    public static CommandRejectedException NoCommand() => new("a query cannot change the state or use the context: submit it as a command");

    public IValueCodec CodecAt(int level) => _codec is JsonCodec json ? json.At(level) : _codec;

    /// <summary>For a new instance of the class. Its own codec would have to learn all types again.</summary>
    public void ShareWith(MachineCall first)
    {
        _codec = first._codec;
        Checks = first.Checks;
    }

    /// <summary>Lets the application use the state, until the scope ends.</summary>
    public CallScope OpenScope()
    {
        Command.Reset();
        return Guarded.Guard.Open(State, _context);
    }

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
            using var scope = OpenScope();
            application(bytes);
            Command.Complete();
            scope.Complete();
            return [];
        }
    }

    /// <inheritdoc cref="CallRecorder.Abort"/>
    public Exception Abort(Exception exception) => (_context as CallRecorder)?.Abort(exception) ?? exception;
}
