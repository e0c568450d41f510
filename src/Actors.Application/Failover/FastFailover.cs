using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Hosting.Platform;
using Actors.Membership;
using Actors.Persistence.Monitoring;
using Actors.Replication;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Failover;

/// <summary>Runs the <see cref="LeaseRenewer"/> of an actor system on its own thread, because the application may fill the pool.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "Late events still set it.")]
internal sealed class FastFailover
{
    /// <summary>After so many timeouts without a quorum, restarted nodes are admitted at the cost of the unreachable ones.</summary>
    private const int TimeoutsOfOutage = 8;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    private readonly ExtendedActorSystem _system;
    private readonly Cluster _cluster;
    private readonly ClusterNode _node;
    private readonly ILoggingAdapter _log;
    private readonly SeparateClient _reader, _writer;       // in one client, a read would wait for a write
    private readonly PortProbes _probes;
    private readonly AkkaMembers _members;
    private readonly LeaseRenewer _renewer;
    private readonly GossipAccelerator _accelerator;
    private readonly Evictions _evictions;
    private readonly EvictionTracker _tracker;
    private readonly FailoverHealth _health;
    private readonly IClock _clock;
    private readonly PoolProbe _pool;
    private readonly AutoResetEvent _wake = new(false);
    private HashSet<string> _strangers = [];
    private volatile bool _isQuarantined;       // since the last answer
    private volatile bool _hasResigned;

    public FastFailover(
        ExtendedActorSystem system, IHostedNode host, NodePlatform platform, GroupId journal, Gates gates, HeldJoins joins,
        RegionQueries regions, NodeLifecycle lifecycle)
    {
        var timeout = FailoverSettings.CheckedTimeout(system);
        var node = host.Node;
        (_system, _cluster, _log) = (system, Cluster.Get(system), Logging.GetLogger(system, typeof(FastFailover)));
        _node = node;
        _clock = platform.Clock;
        _pool = new PoolProbe(_clock);
        _probes = new PortProbes(platform, node.Jobs, Matters, () => _wake.Set());
        _members = new AkkaMembers(system, node, journal, _probes);
        _renewer = new LeaseRenewer(_members, gates, _clock, timeout);
        _reader = node.SeparateClientOf(journal, "roster", _renewer.Times.Client);
        _writer = node.SeparateClientOf(journal, "motions", _renewer.Times.Client);
        _accelerator = new GossipAccelerator(system, node.Jobs);
        _evictions = new Evictions(system, _members, _accelerator);
        _tracker = new EvictionTracker(host, regions, _members, gates, _clock, _log, system.EventStream);
        Monitor = new FailoverMonitor(_renewer, _members, gates, _tracker.History, _clock, () => Health.Description);
        var joinPolicy = new JoinPolicy(_renewer, _members, _clock, host.IsNew);
        var joinGuard = new JoinGuard(system, joins, _clock, joinPolicy, _members, limit => node.ClientOf(journal).StatusAsync(limit));
        _health = new FailoverHealth(_renewer, gates, _members, joinGuard, _clock, _log);

        _members.Dropped += OnDropped;
        _members.Published += OnPublished;
        _members.Subscribe();
        node.Jobs.Start("join the Akka cluster", joinGuard.RunAsync);
        if (platform.HasRealTime)
            ProcessorWaits.Watch();
        lifecycle.OnStop(NodeStage.Persistence, "resign", ResignAsync);
        new Thread(Run) { IsBackground = true, Name = "fast failover" }.Start();
    }

    public HealthCheckResult Health => _health.Check(_tracker.History.Counts().Values.Sum());

    public FailoverMonitor Monitor { get; }

    /// <summary>A pause of all members leaves each of them ready, because no other one could serve either.</summary>
    public string? WhyShutOut => Health is { Status: HealthStatus.Unhealthy } shutOut ? shutOut.Description : null;

    /// <summary>True also when no member has stopped yet. False while the roster is unknown.</summary>
    public bool WasLastStopOrderly => _renewer.Roster?.Verdicts is [] or [.., { IsOrderly: true }];

    private bool IsStopping => CoordinatedShutdown.Get(_system).ShutdownReason is not null;

    private TimeSpan Outage => _clock.Elapsed - _renewer.Times.AnsweredAt;

    private bool IsCutOff => Outage > _renewer.Times.CalmTimeout;

    private bool IsInSecondCluster =>
        _members.All.Count > 0 && _renewer.Roster?.RowOf(_members.Self).IsEnrolled is false && _renewer.Strangers.Any();

    private bool IsOver => _renewer.HasEnded || _cluster.IsTerminated;

    private bool Matters(Address address) => _members.All.Keys.Concat(_renewer.Strangers).Select(AkkaMembers.AddressOf).Contains(address);

    private void OnDropped(string run, bool hasCall, bool isOrderly)
    {
        if (run == _members.Self)
            _renewer.End();
        else
            _renewer.OnDropped(run, hasCall, isOrderly);
    }

    private void OnPublished(object news)
    {
        if (news is ThisActorSystemQuarantinedEvent quarantine)
            OnQuarantine(quarantine.RemoteAddress);
        else if (news is ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down })
            _accelerator.Begin();
        else if (news is ClusterEvent.MemberJoined)
            _accelerator.BeginForJoin();
        _wake.Set();
    }

    private void OnQuarantine(Address by)
    {
        // A node may have joined while this member was cut off. Then neither the gossip nor the roster has named it.
        if (Matters(by) || _members.Placement.HasReplicas(MemberNames.RunOf(new UniqueAddress(by, uid: 0))))
            _isQuarantined = true;

        // Akka may take a late connection of the previous process for the newer one, and then quarantines this process for days.
        if (Matters(by) && _members.All.Count == 0)
            _renewer.GiveUp("a member has quarantined this process before its join");
    }

    private void Run()
    {
        try
        {
            for (; !IsOver; _wake.WaitOne(_renewer.Pause))
                Read();
            Leave(WhyOver());
        }
        catch (Exception e)
        {
            Leave($"this member cannot keep a lease, and stops now: {e.Message}");
        }
    }

    private string WhyOver()
    {
        if (_renewer.YieldedTo is { } other)
            return $"{_members.Placement.NameOf(other)} uses this journal from another Akka cluster: start this member again to join it";
        if (_renewer.Overdue is { } overdue)
            return $"{overdue}, so this process stops now: start it again";
        return "this member is evicted, and stops now: start it again";
    }

    private void Read()
    {
        var read = _reader.ReadAsync(_renewer.Ask(), AdaptiveTimeout.LongestLease);
        while (!read.Wait(AdaptiveTimeout.Interval) && !IsOver)
        {
            _reader.Tick();
            Review();
        }

        if (IsOver)
            return;
        if (read.Result.IsLossy)
            throw new NotSupportedException("FastFailover is refused with a lossy journal: give its group durability = fsync");
        if (read.Result.Outcome is Outcome.Ok)
            OnAnswer(read.Result.Payload);
        Review();
    }

    private void OnAnswer(ReadOnlyMemory<byte> answer)
    {
        _isQuarantined = false;
        foreach (var command in _renewer.OnAnswer(answer))
        {
            _log.Debug("{0} {1}", command.Action, command.Of);
            _writer.SubmitAsync(command.ToCommand(), AdaptiveTimeout.LongestLease).ContinueWith(_ => _wake.Set(), TaskScheduler.Default);
        }

        if (IsOver || _renewer.Roster is not { } roster || _members.All.Count == 0)
            return;
        _tracker.Observe(roster, _renewer.CauseOf);
        _evictions.CarryOut(roster);

        // No failing connection tells of the runs from before a stop of the whole cluster.
        var known = _strangers;
        _strangers = [.. _renewer.Strangers];
        foreach (var run in _strangers.Except(known))
            _probes.Start(AkkaMembers.AddressOf(run));
    }

    private void Review()
    {
        _renewer.Tick(_pool.Waits(), Debugger.IsAttached);

        // A quarantine keeps an evicted member from reading its verdict. And an orderly stop would wait for entities that pause.
        var missesVerdict = IsCutOff && _isQuarantined;
        var stopsWithoutLease = IsStopping && (IsCutOff || IsInSecondCluster);
        if (missesVerdict || stopsWithoutLease)
            _renewer.End();
        if (IsOver)
            return;
        _members.RefreshAcks();
        ((RosterDowning)_cluster.DowningProvider).RunResolver(!_renewer.RosterDecides);
        if (_renewer.RosterDecides && Outage > TimeoutsOfOutage * _renewer.Times.CalmTimeout)
            _evictions.AdmitRestartedNodes(_renewer.Roster);
        _health.LogChanges(isFirstStart: _node.Root?.Local is { Identity: null, IsReleased: false });
    }

    // Akka has quarantined an evicted member, so its replicas are of no use to the others. Only a restart brings them back.
    private void Leave(string why)
    {
        _renewer.End();
        if (_hasResigned || _cluster.IsTerminated)
            return;
        if (!IsStopping && _renewer.IsPoolBlocked)      // each step of an orderly stop needs the pool
            Environment.FailFast("this member is evicted while its thread pool is blocked: start it again");
        if (!IsStopping)
            _log.Error("{0}", why);
        _cluster.Down(_cluster.SelfAddress);
        SpinWait.SpinUntil(() => _cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed, StopLimit);
        _ = CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);      // it hands nothing over now
    }

    private async Task ResignAsync()
    {
        _hasResigned = true;
        var resignation = _renewer.End();
        if (!IsCutOff && _renewer.Roster is { } roster && roster.VerdictOn(_members.Self) is null)
            await _writer.SubmitAsync(resignation.ToCommand(), StopLimit).ConfigureAwait(false);
    }
}
