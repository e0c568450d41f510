using System.Buffers;
using Actors.Edge.Settings;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;

namespace Actors.Edge.Control;

/// <summary>The state machine of the control group: distributions, keys, invalidations, budgets, traffic and certificates.</summary>
/// <remarks>It reads no settings itself. During an upgrade its replicas would not agree on which settings exist.</remarks>
[StateMachineName("Actors.Edge.Control.ControlMachine")]
internal sealed class ControlMachine : IStateMachine, IHasBaseLevel, ILossAware, IBackupAware, INeedsNoGuard
{
    /// <summary>A refusal begins so when its subject does not exist.</summary>
    public static readonly StoredRefusal Missing = new("there is no ", TextPosition.Start);

    /// <summary>Null for seven days. Only the ageing test shortens it, because all replicas need the same time.</summary>
    public TimeSpan? InvalidationsKept { get; init; }

    public byte HighestLevel => TrafficLedger.ExpiryLevel;

    public byte BaseLevel => TrafficLedger.ExpiryLevel;

    public string RestoreWarning =>
        "the paths of all distributions are as public as they were at the backup: check them. "
        + "Edges refuse each signing key until 'actors distribution key confirm KEY'";

    public string EmptyWarning => $"Then {LostState.Advice}.";

    public bool IsData(byte[] key, IStateReader state) => state.Level < LostState.Level || state.IsOperatorsWork(key);

    public bool AddsData(ReadOnlySpan<byte> command) => false;

    public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
    {
        var request = Read(command);
        var hasCertificates = context.State.Level >= CertificateLedger.Level;
        var waitsAfterLoss = context.State.Level >= LostState.Level;
        if (waitsAfterLoss && request.Operation is not ControlOperation.BeginEmpty)
            context.State.RequireNotLost();
        reply.Write(request.Operation switch
        {
            ControlOperation.BeginEmpty when waitsAfterLoss => Json.Write(context.State.BeginEmpty()),
            ControlOperation.Draw => Json.Write(BudgetLedger.Grant(context, request.Name, request.Draw!)),
            ControlOperation.AddTraffic when context.State.Level >= TrafficLedger.Level =>
                Json.Write(TrafficLedger.Add(context, request.Name, request.Traffic!)),
            ControlOperation.SetCertificate when hasCertificates => Json.Write(CertificateLedger.Set(context, request.Certificate!)),
            ControlOperation.AddAccount when hasCertificates =>
                Json.Write(CertificateLedger.AddAccount(context.State, request.Name, request.AccountKey!)),
            _ => Json.Write(Apply(request, context)),
        });
    }

    public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
    {
        var request = Read(query);
        if (request.Operation is not ControlOperation.Level)
            state.RequireNotLost();
        reply.Write(request.Operation switch
        {
            ControlOperation.News => Json.Write(state.NewsAfter(request.Revision, request.IsWhole)),
            ControlOperation.Find => Json.Write(Find(state, request.Name)),
            ControlOperation.Staged => Json.Write(state.ReadAll<string>("staged/")),
            ControlOperation.Level => Json.Write(state.Level),
            ControlOperation.Traffic => Json.Write(TrafficLedger.Page(state, request.Name)),
            ControlOperation.Budgets => Json.Write(BudgetLedger.Accounts(state)),
            _ => throw new CommandRejectedException($"{request.Operation} is not a query of the control group"),
        });
    }

    public void OnAcceptedLoss(ApplyContext context) => context.BeginHistory();

    public void OnRestored(ApplyContext context)
    {
        var wasSavedWhileLost = context.State.IsLost();
        context.BeginHistory();
        if (context.State.Level >= LostState.Level && context.State.IsLost() && !wasSavedWhileLost)
            context.State.BeginEmpty();     // the backup is of a network without settings
    }

    public void OnClusterRestored(ApplyContext context) => context.State.SuspendKeys();

    private static ControlRequest Read(ReadOnlySpan<byte> bytes) => bytes is [(byte)'{', ..]
        ? Json.Read<ControlRequest>(bytes)
        : throw new CommandRejectedException("this group controls the delivery network and has no keys: see 'actors distribution'");

    private Change Apply(ControlRequest request, ApplyContext context)
    {
        var (state, revision) = (context.State, context.NextRevision());
        switch (request.Operation)
        {
            case ControlOperation.Create:
                if (state.Read<string>($"configured/{request.Name}") is { } known)
                    return state.Latest($"distribution {known}")!;
                var empty = new DistributionRecord(DistributionId.Of(revision), null) { AsksSince = 0 };
                if (request.Name.Length > 0)
                    state.Write($"configured/{request.Name}", empty.Id);
                return Replace(context, empty, empty with { Current = Numbered(request.Edition!, empty, revision) });
            case ControlOperation.Invalidate:
                var invalidation = new Invalidation(Find(state, request.Name).Distribution!.Id, request.Targets);
                return context.Append(new Change(revision, Invalidation: invalidation), InvalidationsKept);
            case ControlOperation.AddKey:
                return state.Latest($"key {request.Key!.Id}") is not { } same || same.Key == request.Key.Suspended()
                    ? context.Append(new Change(revision, Key: request.Key))
                    : same.Key == request.Key ? same
                    : throw new CommandRejectedException($"key {request.Key.Id} {(same.Key!.PublicKey is null ? "was withdrawn" : "exists already")}: an id is used once, so choose another id");
            case ControlOperation.WithdrawKey:
                var key = state.Latest($"key {request.Name}")?.Key ?? throw new CommandRejectedException($"{Missing}key '{request.Name}': 'actors distribution key list' names all");
                return context.Append(new Change(revision, Key: key with { PublicKey = null, Unconfirmed = null }));
            default:
                var latest = Find(state, request.Name);
                if (request.Operation is not ControlOperation.Delete && request.Revision != latest.Revision)
                    throw new CommandRejectedException($"distribution {request.Name} was changed at the same time: look at it, and try again");
                return Replace(context, latest.Distribution!, Changed(latest.Distribution!, request, revision));
        }
    }

    private static DistributionRecord Changed(DistributionRecord old, ControlRequest request, long revision) => request.Operation switch
    {
        ControlOperation.Set when request.FirstEdges.Count == 0 => new(old.Id, Numbered(request.Edition!, old, revision)),

        // An edge never goes back. So the first edges of an earlier stage stay in it, and a stop gives the old settings a new revision.
        ControlOperation.Set => new(old.Id, old.Current, Numbered(request.Edition!, old, revision)) { FirstEdges = [.. old.FirstEdges.Union(request.FirstEdges)] },
        ControlOperation.StopRollOut => new(old.Id, old.Current! with { Revision = revision }, Stopped: request.Reason),
        ControlOperation.Promote => new(old.Id, old.Staged ?? old.Current),
        ControlOperation.Delete => new(old.Id, null),

        // A refusal is replicated state, and an older member knows only the numbers of these.
        ControlOperation.SetCertificate or ControlOperation.AddAccount or ControlOperation.Level or ControlOperation.BeginEmpty
            or ControlOperation.AddTraffic or ControlOperation.Traffic =>
            throw new CommandRejectedException($"{request.Operation:D} is not a command of the control group"),
        _ => throw new CommandRejectedException($"{request.Operation} is not a command of the control group"),
    };

    private static Edition Numbered(Edition edition, DistributionRecord old, long revision) =>
        edition with { Revision = revision, ContentSince = old.Current?.Content == edition.Content ? old.Current.ContentSince : revision };

    /// <summary>Stores a distribution with its indexes.</summary>
    private static Change Replace(ApplyContext context, DistributionRecord old, DistributionRecord next)
    {
        var (state, revision) = (context.State, context.NextRevision());
        foreach (var host in old.Editions().SelectMany(edition => edition.Hosts))
            state.Remove($"host/{host}");
        foreach (var host in next.Editions().SelectMany(edition => edition.Hosts).Distinct())
        {
            if (state.Read<string>($"host/{host}") is { } other)
                throw new CommandRejectedException($"hosts has {host}, which belongs to distribution {other}: remove it there first");
            state.Write($"host/{host}", next.Id);
        }

        var newOrigins = next.Editions().SelectMany(edition => edition.OriginHosts).Except(old.Editions().SelectMany(edition => edition.OriginHosts));
        if (newOrigins.FirstOrDefault(host => state.Read<string>($"host/{host}") is not null) is { } loop)
            throw new CommandRejectedException($"origin {loop} is a host name of a distribution, so it leads back to the edges: name the server that has the content");
        if (next.Staged is null)
            state.Remove($"staged/{next.Id}");
        else
            state.Write($"staged/{next.Id}", next.Id);
        BudgetLedger.SetLimits(state, next);
        return context.Append(new Change(revision, next with { AsksSince = next.Editions().All(edition => edition.Asks) ? old.AsksSince ?? revision : null }));
    }

    /// <param name="name">An id, or any host name of the distribution, with or without a port.</param>
    private static Change Find(IStateReader state, string name)
    {
        var host = name.Split(':')[0].ToLowerInvariant();
        var change = state.Latest($"distribution {state.Read<string>($"host/{host}") ?? host.Split('.')[0]}");
        if (change is null && state.Level >= TrafficLedger.Level && state.Read<string>($"host/*{HostNames.BehindStar(host)}") is { } id)
            change = state.Latest($"distribution {id}");
        return change is { Distribution.Current: not null }
            ? change
            : throw new CommandRejectedException($"{Missing}distribution '{name}': 'actors distribution list' names all");
    }
}
