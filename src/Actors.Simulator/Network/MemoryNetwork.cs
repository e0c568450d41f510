using System.Net.Sockets;
using Actors.Hosting;
using Actors.TestKit;
using Akka.Actor;
using Akka.Remote.Transport;

namespace Actors.Simulator;

/// <summary>The place of one process in the network.</summary>
internal sealed record Endpoint(WorkOwner Process, NodeAddress Address)
{
    public Address AddressIn(string system) => new("tcp", system, Address.Host, Address.Port);
}

/// <summary>Stands in for TCP: frames arrive in order, and wait during a cut. A dead process resets its connections.</summary>
internal sealed class MemoryNetwork(SeededRandom random)
{
    private static readonly TimeSpan ShortestDelay = TimeSpan.FromMilliseconds(0.2);
    private static readonly TimeSpan SynInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<NodeAddress, Listener> _listeners = [];
    private readonly List<Func<NodeAddress, NodeAddress, bool>> _cuts = [];
    private int _nextPort;

    /// <summary>Guards the network and all its connections, for runs in real time.</summary>
    public Lock Lock { get; } = new();

    public List<MemoryConnection> Open { get; } = [];

    public LinkFaults Faults { get; set; } = new();

    public TimeSpan DrawDelay()
    {
        lock (Lock)
            return random.Between(ShortestDelay, Faults.MaxDelay / 2);
    }

    public bool Connects(NodeAddress from, NodeAddress to)
    {
        lock (Lock)
            return !_cuts.Exists(separates => separates(from, to) || separates(to, from));
    }

    /// <summary>Cuts both directions, because TCP needs both.</summary>
    public async Task CutAsync(Func<NodeAddress, NodeAddress, bool> separates, Task until)
    {
        lock (Lock)
            _cuts.Add(separates);
        await until;
        lock (Lock)
            _cuts.Remove(separates);
    }

    public void Listen(Endpoint at, string system, Task<IAssociationEventListener> akka)
    {
        lock (Lock)
        {
            if (!at.Process.IsDead)
                _listeners[at.Address] = new Listener(at, system, akka);
        }
    }

    /// <summary>Closes the port and the connections of a process.</summary>
    public void Close(Endpoint at, bool losesSentFrames)
    {
        lock (Lock)
        {
            if (_listeners.GetValueOrDefault(at.Address)?.At == at)
                _listeners.Remove(at.Address);
            Open.FindAll(connection => connection.At == at).ForEach(connection => connection.Close(losesSentFrames));
        }
    }

    public async Task<bool> IsRefusedAsync(Endpoint from, NodeAddress to, TimeSpan timeout)
    {
        var answers = Connects(from.Address, to);
        await Task.Delay(answers ? RoundTrip() : timeout).ConfigureAwait(false);
        lock (Lock)
            return answers && !_listeners.ContainsKey(to);
    }

    /// <exception cref="SocketException">Nothing listens there.</exception>
    public async Task<AssociationHandle> ConnectAsync(Endpoint from, NodeAddress to, CancellationToken cancellation)
    {
        await Task.Delay(RoundTrip(), cancellation).ConfigureAwait(false);
        while (!Connects(from.Address, to))
            await Task.Delay(SynInterval, cancellation).ConfigureAwait(false);
        lock (Lock)
        {
            if (from.Process.IsDead || !_listeners.TryGetValue(to, out var listener))
                throw new SocketException((int)SocketError.ConnectionRefused);
            var local = from.AddressIn(listener.System);
            var remote = listener.At.AddressIn(listener.System);
            var own = new MemoryConnection(this, from, local, remote);
            own.Peer = new MemoryConnection(this, listener.At, remote, local.WithPort(40_000 + (_nextPort++ % 20_000))) { Peer = own };
            Open.AddRange(own, own.Peer);
            listener.At.Process.Post(() => _ = listener.AcceptAsync(own.Peer), DrawDelay());
            return own;
        }
    }

    // Task.Delay knows only whole milliseconds.
    private TimeSpan RoundTrip() => TimeSpan.FromMilliseconds(1) + DrawDelay();

    private sealed record Listener(Endpoint At, string System, Task<IAssociationEventListener> Akka)
    {
        public async Task AcceptAsync(AssociationHandle connection) => (await Akka).Notify(new InboundAssociation(connection));
    }
}
