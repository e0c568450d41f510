using System.Security.Cryptography;
using Akka.Actor;

namespace Actors.Hosting.Connections;

/// <summary>The way of messages to one other process: a direct connection while there is one, otherwise Akka.Remote. Thread-safe.</summary>
/// <remarks>
/// All messages take the same path at a time. Each change of path has a number, which the receiver learns with every message. It drops messages of earlier paths, so no message overtakes
/// another. Until the keeper of the other process has answered, messages go without a number.
/// </remarks>
internal sealed class Route(Address address, IActorRef keeper, QuarantineBackoff backoff)
{
    private readonly Lock _gate = new();
    private volatile OutgoingConnection? _connection;
    private IActorRef? _other;      // the keeper of the other process; null while that process may not know numbers
    private volatile bool _wasClosedByPeer;
    private long _path;
    private long _lastPath;
    private bool _isTried;          // since the last pause, the keeper was asked for a connection

    public Address Address { get; } = address;

    /// <summary>Distinguishes the numbers of this route from those of all others.</summary>
    public UInt128 Id { get; } = BitConverter.ToUInt128(RandomNumberGenerator.GetBytes(16));

    /// <summary>True when the other side has closed the last connection, and no process has answered there since.</summary>
    public bool IsClosedByPeer => _connection?.IsClosedByPeer ?? _wasClosedByPeer;

    /// <summary>Sends <paramref name="message"/> to the actor with the path <paramref name="actor"/> in the other process.</summary>
    /// <param name="actor">The path there.</param>
    /// <param name="remote">The same actor, as Akka.Remote knows it.</param>
    /// <param name="message">A message that <see cref="PeerMessage"/> has a layout for.</param>
    public void Send(string actor, IActorRef remote, object message)
    {
        if (_connection?.Send(actor, message) ?? false)
            return;
        lock (_gate)
        {
            if (_connection?.Send(actor, message) ?? false)
                return;     // it was opened just now
            Leave(_connection);
            if (!_isTried)
            {
                _isTried = true;
                keeper.Tell(new Open(this), ActorRefs.NoSender);
            }

            if (backoff.IsPaused(Address))
                return;
            if (_other is null)
                remote.Tell(message, ActorRefs.NoSender);
            else
                _other.Tell(new Detour(Id, _path, actor, message), ActorRefs.NoSender);
        }
    }

    /// <summary>Notes the keeper of the other process, or null when it has none.</summary>
    public void Meet(IActorRef? other)
    {
        lock (_gate)
        {
            if (_other is null && other is not null)
                _path = ++_lastPath;
            _other = other;
            _wasClosedByPeer = false;
        }
    }

    /// <summary>A number for the path that is about to be opened.</summary>
    public long NextPath()
    {
        lock (_gate)
            return ++_lastPath;
    }

    /// <summary>Sends all further messages over <paramref name="connection"/>, unless the path has changed since it got its number.</summary>
    public void Take(OutgoingConnection connection, long path)
    {
        OutgoingConnection? unused = connection;
        lock (_gate)
        {
            if (path > _path)
            {
                unused = _connection;
                (_connection, _path) = (connection, path);
            }
        }

        unused?.Dispose();
    }

    /// <summary>Watches over the connection. False when there is none.</summary>
    public bool IsConnected(TimeSpan now)
    {
        if (_connection is not { } connection)
            return false;
        if (connection.IsAlive(now))
            return true;
        lock (_gate)
            Leave(connection);
        return false;
    }

    /// <summary>Lets the next message ask for a connection again. False when no message has asked since the last pause.</summary>
    public bool EndPause()
    {
        lock (_gate)
        {
            var wasTried = _isTried;
            _isTried = false;
            return wasTried;
        }
    }

    /// <summary>Closes the connection, if there is one.</summary>
    public void Close()
    {
        lock (_gate)
            _connection?.Dispose();
    }

    private void Leave(OutgoingConnection? closed)
    {
        if (closed is null || _connection != closed)
            return;
        _wasClosedByPeer = closed.IsClosedByPeer;
        _connection = null;
        _path = ++_lastPath;
    }
}
