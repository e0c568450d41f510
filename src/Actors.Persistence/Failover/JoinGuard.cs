using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Failover;

/// <summary>Carries the <see cref="JoinPolicy"/> out in Akka, until this process is a member.</summary>
/// <param name="survey">Asks the replicas of the journal for their status.</param>
internal sealed class JoinGuard(
    ActorSystem system, JoinPolicy policy, IMembers members, Func<TimeSpan, Task<IReadOnlyList<ReplicaStatus>>> survey)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);

    /// <summary>New seeds interrupt a join that is under way, so they must be rare.</summary>
    private static readonly TimeSpan RedirectInterval = TimeSpan.FromSeconds(5);

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly HeldJoins _joins = system.Settings.Setup.Get<HeldJoins>().Value;
    private readonly Dictionary<string, Task<IActorRef>> _pings = [];
    private Task<IReadOnlyList<ReplicaStatus>>? _survey;
    private IReadOnlyList<ReplicaStatus> _replicas = [];
    private TimeSpan _redirectAt;
    private TimeSpan? _waitsSince;

    /// <summary>Why this process waits to join; usually null.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>True when the wait is longer than a usual start needs.</summary>
    public bool IsStuck { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        _joins.Claim();
        for (; members.All.Count == 0 && !_cluster.IsTerminated; await Task.Delay(Interval, stop).ConfigureAwait(false))
        {
            if (_joins.Wanted(_cluster) is { } address)
                Review(address);
        }

        (Obstacle, IsStuck) = (null, false);
    }

    private void Review(Address wanted)
    {
        var (target, now) = ($"{wanted.Host}:{wanted.Port}", SystemClock.Instance.Elapsed);
        Obstacle = policy.Obstacle(target, Reaches, policy.HasRecentAnswer ? [] : Replicas());
        _waitsSince = Obstacle is null ? null : _waitsSince ?? now;
        IsStuck = now - _waitsSince > JoinPolicy.JournalWait;
        if (Obstacle is null)
        {
            _joins.Allow(_cluster, wanted);
            _pings.Clear();
            _redirectAt = now + RedirectInterval;
        }
        else if (now >= _redirectAt && policy.SeedsInPlaceOf(target) is [_, ..] seeds)
        {
            _cluster.JoinSeedNodes(seeds.Select(AkkaMembers.AddressOf));
            _redirectAt = now + RedirectInterval;
        }
    }

    // The answer takes the connection that Akka's heartbeats will take, so a proxy that accepts all connections cannot forge it.
    private bool Reaches(string run)
    {
        if (_pings.GetValueOrDefault(run) is not { Exception: null } ping)
        {
            var receiver = new RootActorPath(AkkaMembers.AddressOf(run)) / "system" / "cluster" / "heartbeatReceiver";
            _pings[run] = ping = system.ActorSelection(receiver).ResolveOne(AnswerLimit);
        }

        return ping.IsCompletedSuccessfully;
    }

    private IReadOnlyList<ReplicaStatus> Replicas()
    {
        if (_survey is { IsCompletedSuccessfully: true })
            _replicas = _survey.Result;
        if (_survey is null or { IsCompleted: true })
            _survey = SurveyAsync();
        return _replicas;
    }

    private async Task<IReadOnlyList<ReplicaStatus>> SurveyAsync()
    {
        var replicas = survey(AnswerLimit);
        await Task.Delay(AnswerLimit).ConfigureAwait(false);
        return await replicas.ConfigureAwait(false);
    }
}
