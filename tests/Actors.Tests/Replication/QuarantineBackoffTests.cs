using Actors.Hosting.Connections;
using Actors.Timing;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Actors.Tests.ReplicationTests;

public sealed class QuarantineBackoffTests : IClock
{
    private static readonly Address Own = new("akka.tcp", "app", "n1", 1);
    private static readonly Address Dead = new("akka.tcp", "app", "n2", 1);

    private readonly QuarantineBackoff _backoff;

    public QuarantineBackoffTests() => _backoff = new QuarantineBackoff(this);

    public TimeSpan Elapsed { get; private set; }

    public DateTimeOffset UtcNow => DateTimeOffset.UnixEpoch + Elapsed;

    [Fact]
    public void The_attempts_to_reach_a_quarantined_address_back_off_until_a_process_connects_from_there()
    {
        _backoff.OnEvent(new QuarantinedEvent(Dead, 7));
        Assert.Equal(11, AttemptsInMinute());
        Assert.Equal(6, AttemptsInMinute());

        _backoff.OnEvent(new AssociatedEvent(Own, Dead, inbound: true));

        Assert.False(_backoff.IsPaused(Dead));
        Assert.Equal(11, AttemptsInMinute());
    }

    [Fact]
    public void An_address_without_a_quarantine_is_left_to_the_gate_of_Akka()
    {
        _backoff.OnEvent(new QuarantinedEvent(Dead, 7));
        _backoff.Forget(Dead);

        Assert.Equal(1_200, AttemptsInMinute());
    }

    /// <summary>Sends a heartbeat every 50 ms, which fails unless it is dropped.</summary>
    private int AttemptsInMinute()
    {
        var attempts = 0;
        for (var beat = 0; beat < 1_200; beat++)
        {
            Elapsed += TimeSpan.FromMilliseconds(50);
            if (_backoff.IsPaused(Dead))
                continue;
            attempts++;
            _backoff.OnEvent(new AssociationErrorEvent(new IOException(), Own, Dead, inbound: false, LogLevel.WarningLevel));
        }

        return attempts;
    }
}
