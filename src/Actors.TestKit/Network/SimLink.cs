using System.Globalization;
using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace Actors.TestKit;

/// <summary>A ref to an actor on another node: its messages go through the simulated network.</summary>
internal sealed class SimLink : MinimalActorRef
{
    /// <summary>Separates the name and the number of an actor in a return address. The number makes the address valid for only one actor.</summary>
    public const char NumberMark = '#';

    private readonly string _name;
    private readonly int? _number;
    private readonly Simulation _simulation;
    private readonly Life _life;
    private SimNode? _to;
    private SimActor? _target;
    private IActorRef? _lastSender;
    private Life? _lastLife;
    private IActorRef? _lastReply;

    public SimLink(Simulation simulation, Life life, Channel channel, string address)
    {
        _simulation = simulation;
        _life = life;
        Channel = channel;
        Address = address;
        var mark = address.IndexOf(NumberMark, StringComparison.Ordinal);
        _name = mark < 0 ? address : address[..mark];
        _number = mark < 0 ? null : int.Parse(address.AsSpan(mark + 1), CultureInfo.InvariantCulture);
        Path = new RootActorPath(new Address("sim", channel.To.Value)) / _name.Split('/').Skip(1);
    }

    /// <summary>The node of the actor. Null when the node has not been added yet.</summary>
    public SimNode? To => _to ??= _simulation.Find(Channel.To);

    /// <summary>The run that sends through this ref.</summary>
    public Life From => _life;

    public Channel Channel { get; }

    /// <summary><c>node/actor</c>, and the number of the actor when it is a return address.</summary>
    public string Address { get; }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider => _simulation.Provider;

    /// <summary>When the last message in order arrives, in ticks. No later message of the same path arrives before it.</summary>
    public long LastDue { get; set; }

    /// <summary>The path of that message.</summary>
    public int LastPath { get; set; }

    /// <summary>The actor that has this address now, or null.</summary>
    public SimActor? Target()
    {
        if (_target is null || _target.Stopped)
            _target = To?.Find(_name) is { } found && (_number is null || found.Order == _number) ? found : null;
        return _target;
    }

    /// <summary>The ref with which the receiver answers <paramref name="sender"/>. It also goes through the network.</summary>
    public IActorRef? ReplyTo(IActorRef? sender)
    {
        var life = To?.CurrentLife;
        if (!ReferenceEquals(sender, _lastSender) || life != _lastLife)
        {
            _lastSender = sender;
            _lastLife = life;
            _lastReply = sender is null || SimNode.AddressOf(sender) is not { } address ? ActorRefs.NoSender : life?.Peers.Client(address);
        }

        return _lastReply;
    }

    public override void SendSystemMessage(ISystemMessage message)
    {
        if (message is Watch)
            throw new NotSupportedException($"{Address} is on another node: Context.Watch across nodes is not simulated; use heartbeats or SimNodeContext.OnHint");
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (!_life.IsDead && _simulation.World.IsOwnThread)
            _simulation.World.OnSent?.Invoke(message);
        if (_simulation.World.IsOrdinary)
            Send(message, sender);
        else
            SendLater(message, sender);
    }

    private void SendLater(object message, IActorRef sender) => _simulation.World.Divert(this, message, () => Send(message, sender));

    private void Send(object message, IActorRef sender)
    {
        if (!_life.IsDead)
            _simulation.Network.Send(this, message, sender);
    }
}
