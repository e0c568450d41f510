using System.Reflection;
using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Hosting.NamedTypes;
using Actors.Timing;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Persistence.Members;

/// <summary>Another member of the Akka cluster, and what is known of its program.</summary>
/// <param name="Name">See <see cref="IHostedNode.NameOf"/>.</param>
/// <param name="Program">Null without an answer, and without a journal.</param>
internal sealed record Peer(string Name, ProgramReport? Program)
{
    public bool HasAnswered { get; init; } = true;

    public bool IsReachable { get; init; } = true;

    /// <summary>True when it has joined before this member.</summary>
    public bool IsOlder { get; init; }

    /// <summary>Above 0 when its <c>akka.cluster.app-version</c> is higher than that of this member, and below 0 when lower.</summary>
    public int AppVersionOrder { get; init; }
}

/// <summary>Knows what the programs of the members declare. It asks each member for its report until that is final.</summary>
internal sealed class MemberPrograms(
    ActorSystem system, IHostedNode host, ProcessReports reports, Declarations declarations, ShardCountGuard? guard)
{
    private static readonly Backoff AskBackoff = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));
    private static readonly string Application = Assembly.GetEntryAssembly()?.GetName().Name ?? "";
    private static readonly string Version = ProgramVersions.Application;

    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly Dictionary<UniqueAddress, Inquiry> _inquiries = [];
    private readonly string[] _typeNames = [.. declarations.Types.Select(type => type.Name)];

    public ProgramReport Own
    {
        get
        {
            var isAdmitted = guard?.IsAdmitted ?? true;     // first, because the entities are complete only then
            return new ProgramReport(Application, Version, _typeNames, guard?.Entities ?? [], isAdmitted);
        }
    }

    /// <summary>The other members, unless they are exiting or down. The call requests missing reports, but does not wait.</summary>
    public IReadOnlyList<Peer> Peers()
    {
        var state = _cluster.State;
        var self = state.Members.FirstOrDefault(member => member.UniqueAddress == _cluster.SelfUniqueAddress);
        if (self is null)
            return [];
        var others = state.Members.Remove(self).Where(member => member.Status is not (MemberStatus.Exiting or MemberStatus.Down)).ToList();
        lock (_inquiries)
        {
            foreach (var gone in _inquiries.Keys.Except(others.Select(member => member.UniqueAddress)).ToList())
                _inquiries.Remove(gone);
            return others.ConvertAll(member => PeerOf(member, self, isReachable: !state.Unreachable.Contains(member)));
        }
    }

    private Peer PeerOf(Member member, Member self, bool isReachable)
    {
        if (!_inquiries.TryGetValue(member.UniqueAddress, out var inquiry))
            _inquiries[member.UniqueAddress] = inquiry = new Inquiry();
        if (isReachable && !inquiry.IsFinal && inquiry.Round.IsCompleted)
            inquiry.Round = Task.Run(() => AskAsync(member.UniqueAddress, inquiry));
        return new Peer(host.NameOf(member.Address), inquiry.Program)
        {
            HasAnswered = inquiry.HasAnswered,
            IsReachable = isReachable,
            IsOlder = member.IsOlderThan(self),
            AppVersionOrder = member.AppVersion.CompareTo(self.AppVersion),
        };
    }

    // A process that has no reports may only be starting. So it is asked again, but less and less often.
    private async Task AskAsync(UniqueAddress member, Inquiry inquiry)
    {
        var (hasAnswered, report) = await reports.TryAskAsync(member.Address).ConfigureAwait(false);
        var isOfSuccessor = report?.Member is { } answerer && answerer.Run != MemberNames.RunOf(member);
        lock (_inquiries)
        {
            inquiry.HasAnswered |= hasAnswered;
            if (report is not null && !isOfSuccessor)
                inquiry.Program = report.Member?.Program;
            inquiry.IsFinal = isOfSuccessor || (report is not null && inquiry.Program is null or { IsAdmitted: true });
        }

        var pause = hasAnswered && report is null ? AskBackoff.PauseAfter(inquiry.EmptyAnswers++) : AskBackoff.First;
        await Task.Delay(pause).ConfigureAwait(false);
    }

    private sealed class Inquiry
    {
        /// <summary>The last question, and the pause after it.</summary>
        public Task Round { get; set; } = Task.CompletedTask;

        public ProgramReport? Program { get; set; }

        public bool HasAnswered { get; set; }

        public bool IsFinal { get; set; }

        public int EmptyAnswers { get; set; }
    }
}
