using System.Collections.Concurrent;
using Actors.Hosting.Monitoring;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;
using static Actors.Wire.AkkaInternals;

namespace Actors.Persistence.Failover;

/// <summary>Carries the <see cref="JoinPolicy"/> out in Akka, until this process is a member.</summary>
/// <param name="survey">Asks the replicas of the journal for their status.</param>
internal sealed class JoinGuard(
    ActorSystem system, HeldJoins joins, IClock clock, JoinPolicy policy, IMembers members,
    Func<TimeSpan, Task<IReadOnlyList<ReplicaStatus>>> survey)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PingLimit = TimeSpan.FromSeconds(30);

    /// <summary>New seeds interrupt a join that is under way, so they must be rare.</summary>
    private static readonly TimeSpan RedirectInterval = TimeSpan.FromSeconds(5);

    /// <summary>A smaller step of the wall clock hardly delays a join.</summary>
    private static readonly TimeSpan ClockStep = TimeSpan.FromSeconds(1);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly Dictionary<string, TimeSpan> _pingAt = [];
    private readonly ConcurrentDictionary<string, bool> _reached = [];
    private Task<IReadOnlyList<ReplicaStatus>>? _survey;
    private IReadOnlyList<ReplicaStatus> _replicas = [];
    private TimeSpan _surveyAt;
    private TimeSpan _redirectAt;
    private TimeSpan? _waitsSince;
    private (Address Target, DateTimeOffset ClockOrigin)? _lastJoin;

    /// <summary>Why this process waits to join; usually null.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>True when the wait is longer than a usual start needs.</summary>
    public bool IsStuck { get; private set; }

    private TimeSpan Now => clock.Elapsed;

    /// <summary>It changes only with the error of the wall clock.</summary>
    private DateTimeOffset ClockOrigin => clock.UtcNow - Now;

    public async Task RunAsync(CancellationToken stop)
    {
        joins.Claim();
        for (; members.All.Count == 0 && !_cluster.IsTerminated; await Task.Delay(Interval, stop).ConfigureAwait(false))
        {
            if ((joins.Wanted(_cluster) ?? StalledJoin()) is { } address)
                Review(address);
        }

        (Obstacle, IsStuck) = (null, false);
    }

    // Akka repeats a failed join by the wall clock. After that was set back by an hour, Akka would wait for an hour.
    private Address? StalledJoin() => _lastJoin is var (target, origin) && origin - ClockOrigin > ClockStep ? target : null;

    private void Review(Address wanted)
    {
        var target = MemberNames.HostAndPort(wanted);
        Obstacle = policy.Obstacle(target, Reaches, Replicas());
        _waitsSince = Obstacle is null ? null : _waitsSince ?? Now;
        IsStuck = Now - _waitsSince > JoinPolicy.JournalWait;
        if (Obstacle is null)
        {
            _lastJoin = (wanted, ClockOrigin);
            joins.Allow(_cluster, wanted);
            _redirectAt = Now + RedirectInterval;
        }
        else if (Now >= _redirectAt && policy.SeedsInPlaceOf(target) is [_, ..] seeds)
        {
            _lastJoin = null;
            _cluster.JoinSeedNodes(seeds.Select(AkkaMembers.AddressOf));
            _redirectAt = Now + RedirectInterval;
        }
    }

    // The answer takes the connection that Akka's heartbeats will take, so a proxy that accepts all connections cannot forge it.
    private bool Reaches(string run)
    {
        if (_reached.ContainsKey(run))
            return true;
        if (Now >= _pingAt.GetValueOrDefault(run))
        {
            _pingAt[run] = Now + AskInterval;
            var receiver = new RootActorPath(AkkaMembers.AddressOf(run)) / "system" / "cluster" / Joins.HeartbeatReceiver;
            system.ActorSelection(receiver).ResolveOne(PingLimit)
                .ContinueWith(ping => ping is { Exception: null, IsCanceled: false } && _reached.TryAdd(run, true), TaskScheduler.Default);
        }

        return false;
    }

    private IReadOnlyList<ReplicaStatus> Replicas()
    {
        if (policy.HasRecentAnswer)
            (_survey, _replicas) = (null, []);
        else if (_survey is { IsCompletedSuccessfully: true })
            _replicas = _survey.Result;
        if (!policy.HasRecentAnswer && _survey is null or { IsCompleted: true } && Now >= _surveyAt)
            (_survey, _surveyAt) = (survey(AskInterval), Now + AskInterval);
        return _replicas;
    }
}
