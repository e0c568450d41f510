using Akka.Actor;
using Akka.Event;

namespace Actors.Replication;

/// <summary>Keeps a process from the application's data until its contracts are compared with those of the cluster.</summary>
/// <remarks>
/// While it is closed, the process sends requests only to the project's own groups, starts no replica of a typed state machine, and lets
/// no level rise. All other replicas vote and lead.
/// </remarks>
internal sealed class ContractGate
{
    public const string WhyClosed = "this process has not compared its contracts with those of the cluster yet";

    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<IActorRef> _waiting = [];

    public bool IsOpen => _opened.Task.IsCompleted;

    /// <summary>Why the gate will never open; usually null. Requests that wait for it then fail with this line.</summary>
    public string? Refusal { get; set; }

    /// <summary>What the health check and failed requests say while the gate is closed.</summary>
    public string WhyWaits { get; set; } = WhyClosed;

    public Task Opened => _opened.Task;

    /// <summary>Set before the gate opens. Null in a process without a history of releases.</summary>
    public ILaterMembers? LaterMembers { get; set; }

    public void Open()
    {
        _opened.TrySetResult();
        TellIfOpen();
    }

    public void TellWhenOpen(IActorRef actor)
    {
        lock (_waiting)
            _waiting.Add(actor);
        TellIfOpen();
    }

    private void TellIfOpen()
    {
        if (!IsOpen)
            return;
        lock (_waiting)
        {
            _waiting.ForEach(actor => actor.Tell(new ContractGateOpened(), ActorRefs.NoSender));
            _waiting.Clear();
        }
    }
}

/// <summary>Knows what later releases have added to the types of this one.</summary>
internal interface ILaterMembers
{
    /// <summary>Null unless this program would ignore a part of the JSON that a later release reads.</summary>
    string? WhyPartial(Type type, ReadOnlySpan<byte> json);

    /// <summary>Tells the health check that work waits for a later release.</summary>
    void NoteWait(string why);
}

/// <summary>Marks a state machine whose replicas wait for the <see cref="ContractGate"/>.</summary>
internal interface IHasContracts;

/// <summary>Local → node, replica or client.</summary>
internal sealed record ContractGateOpened : INoSerializationVerificationNeeded, IDeadLetterSuppression;
