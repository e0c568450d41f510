using System.Diagnostics.CodeAnalysis;
using Actors.Clustering;
using Actors.Hosting;
using Actors.Hosting.Platform;
using Actors.Replication;
using Actors.Timing;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Persistence.Failover;

/// <summary>Runs the <see cref="Warden"/> of an actor system. It has its own thread, because the application may fill the pool.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "Late events still set it.")]
internal sealed class FastFailover : IExtension
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(1);

    private readonly ExtendedActorSystem _system;
    private readonly Cluster _cluster;
    private readonly ILoggingAdapter _log;
    private readonly SeparateClient _reader, _writer;       // in one client, a read would wait for a write
    private readonly PortProbes _probes;
    private readonly AkkaMembers _members;
    private readonly Warden _warden;
    private readonly Haste _haste;
    private readonly Evictions _evictions;
    private readonly FailoverHealth _health;
    private readonly AutoResetEvent _wake = new(false);
    private HashSet<string> _strangers = [];
    private volatile bool _isQuarantined;       // since the last answer
    private volatile bool _hasResigned;

    private FastFailover(ExtendedActorSystem system)
    {
        var timeout = FailoverSettings.CheckedTimeout(system);
        var (node, gates) = (IHostedNode.Of(system).Node, system.Settings.Setup.Get<Gates>().Value);
        (_system, _cluster, _log) = (system, Cluster.Get(system), Logging.GetLogger(system, typeof(FastFailover)));
        var journal = PersistenceGroups.Of(system).DefaultJournal;
        _probes = new PortProbes(node.Jobs, Matters, () => _wake.Set());
        _members = new AkkaMembers(system, journal, _probes);
        _warden = new Warden(_members, gates, SystemClock.Instance, timeout);
        _reader = node.SeparateClientOf(journal, "roster", _warden.Pace.Client);
        _writer = node.SeparateClientOf(journal, "motions", _warden.Pace.Client);
        _haste = new Haste(system, node.Jobs);
        _evictions = new Evictions(system, _members, _haste, _log);
        _health = new FailoverHealth(_warden, gates, _members, _log);
        if (!Haste.IsPossible)
            _log.Warning("failovers take some seconds longer with this version of Akka: update Actors.Persistence");

        _members.Dropped += OnDropped;
        _members.Published += OnPublished;
        _members.Subscribe();
        ProcessorWaits.Watch();
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterExitingDone, "resign", ResignAsync);
        new Thread(Run) { IsBackground = true, Name = "fast failover" }.Start();
    }

    public HealthCheckResult Health => _health.Check(_evictions.Count);

    private bool IsStopping => CoordinatedShutdown.Get(_system).ShutdownReason is not null;

    private TimeSpan Outage => SystemClock.Instance.Elapsed - _warden.Pace.AnsweredAt;

    private bool IsCutOff => Outage > _warden.Pace.CalmTimeout;

    private bool IsOver => _warden.HasEnded || _cluster.IsTerminated;

    public static FastFailover Of(ActorSystem system) => system.WithExtension<FastFailover, Id>();

    private bool Matters(Address address) => _members.All.Keys.Concat(_warden.Strangers).Select(AkkaMembers.AddressOf).Contains(address);

    private void OnDropped(string run, bool hasCall, bool isOrderly)
    {
        if (run == _members.Self)
            _warden.End();
        else
            _warden.OnDropped(run, hasCall, isOrderly);
    }

    private void OnPublished(object news)
    {
        if (news is ThisActorSystemQuarantinedEvent quarantine && Matters(quarantine.RemoteAddress))
            _isQuarantined = true;
        else if (news is ClusterEvent.MemberRemoved { PreviousStatus: MemberStatus.Down })
            _haste.Begin();
        _wake.Set();
    }

    private void Run()
    {
        try
        {
            for (; !IsOver; _wake.WaitOne(_warden.Pause))
                Read();
            Leave("this member is evicted, and stops now: start it again");
        }
        catch (Exception e)
        {
            Leave($"this member cannot keep a lease, and stops now: {e.Message}");
        }
    }

    private void Read()
    {
        var read = _reader.ReadAsync(_warden.Ask(), Pace.LongestLease);
        while (!read.Wait(Pace.Interval) && !IsOver)
        {
            _reader.Tick();
            Review();
        }

        if (IsOver)
            return;
        if (read.Result.IsLossy)
            throw new NotSupportedException("WithFastFailover() is refused with a lossy journal: give its group durability = fsync");
        if (read.Result.Outcome is Outcome.Ok)
            OnAnswer(read.Result.Payload);
        Review();
    }

    private void OnAnswer(ReadOnlyMemory<byte> answer)
    {
        _isQuarantined = false;
        foreach (var motion in _warden.OnAnswer(answer))
        {
            _log.Debug("{0} {1}", motion.Verb, motion.Of);
            _writer.SubmitAsync(motion.ToCommand(), Pace.LongestLease).ContinueWith(_ => _wake.Set(), TaskScheduler.Default);
        }

        if (IsOver || _warden.Roster is not { } roster || _members.All.Count == 0)
            return;
        _evictions.CarryOut(roster);

        // No failing connection tells of the runs from before a stop of the whole cluster.
        var known = _strangers;
        _strangers = [.. _warden.Strangers];
        foreach (var run in _strangers.Except(known))
            _probes.Start(AkkaMembers.AddressOf(run));
    }

    private void Review()
    {
        // A quarantine keeps an evicted member from reading its verdict. And an orderly stop would wait for entities that pause.
        if (IsCutOff && (_isQuarantined || IsStopping))
            _warden.End();
        if (IsOver)
            return;
        ((RosterDowning)_cluster.DowningProvider).RunResolver(!_warden.RosterDecides);
        if (_warden.RosterDecides && Outage > Judge.TimeoutsOfBrokenLink * _warden.Pace.CalmTimeout)
            _evictions.AdmitRestartedNodes(_warden.Roster);
        _health.LogChanges();
    }

    // Akka has quarantined an evicted member, so its replicas are of no use to the others. Only a restart brings them back.
    private void Leave(string why)
    {
        _warden.End();
        if (_hasResigned || _cluster.IsTerminated)
            return;
        if (!IsStopping)
            _log.Error("{0}", why);
        _cluster.Down(_cluster.SelfAddress);
        SpinWait.SpinUntil(() => _cluster.SelfMember.Status is MemberStatus.Down or MemberStatus.Removed, StopLimit);
        _ = CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);      // it hands nothing over now
    }

    private async Task<Done> ResignAsync()
    {
        _hasResigned = true;
        var resignation = _warden.End();
        if (!IsCutOff && _warden.Roster is { } roster && roster.VerdictOn(_members.Self) is null)
            await _writer.SubmitAsync(resignation.ToCommand(), StopLimit).ConfigureAwait(false);
        return Done.Instance;
    }

    /// <summary>Tells the start of the journal that the application has made the call.</summary>
    internal sealed class Wanted : Setup;

    private sealed class Id : ExtensionIdProvider<FastFailover>
    {
        public override FastFailover CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
