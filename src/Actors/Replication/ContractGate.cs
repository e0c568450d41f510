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

    public Task Opened => _opened.Task;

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

/// <summary>Marks a state machine whose replicas wait for the <see cref="ContractGate"/>.</summary>
internal interface IHasContracts;

/// <summary>Local → node, replica or client.</summary>
internal sealed record ContractGateOpened : INoSerializationVerificationNeeded, IDeadLetterSuppression;
