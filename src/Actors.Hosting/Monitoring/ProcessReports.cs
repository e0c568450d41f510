using System.Diagnostics;
using Akka.Actor;

namespace Actors.Hosting.Monitoring;

/// <summary>Makes the report of this process, and gets those of others by Akka.Remote. Nothing is measured until somebody asks.</summary>
/// <param name="complete">Lets the features add to the report.</param>
internal sealed class ProcessReports(ExtendedActorSystem system, NodePlan plan, Func<ProcessReport, Task<ProcessReport>> complete)
{
    private const string ActorName = "replication-process";
    private const long Request = 1;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Begins to answer other processes.</summary>
    public void Serve() => system.ActorOf(LocalProps.Create(() => new Responder(this)), ActorName);

    public Task<ProcessReport> OwnAsync()
    {
        var usage = plan.Platform.HasRealTime ? Usage() : new ProcessUsage(0, 0, 0);
        return complete(new ProcessReport(usage, IsClient: plan.Kind is NodeKind.Client, Member: null));
    }

    /// <summary>Null when the process does not answer, or serves no reports.</summary>
    public async Task<ProcessReport?> AskAsync(Address address) => (await TryAskAsync(address).ConfigureAwait(false)).Report;

    /// <summary>A process that serves no reports answers too.</summary>
    public async Task<(bool HasAnswered, ProcessReport? Report)> TryAskAsync(Address address)
    {
        var provider = system.Provider;
        if (address == provider.DefaultAddress)
            return (HasAnswered: true, await OwnAsync().ConfigureAwait(false));
        var responder = provider.ResolveActorRef(new RootActorPath(address) / "user" / ActorName);
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            // A process without reports answers this at once. The request itself would cost a timeout here, and a dead letter there.
            var identity = await responder.Ask<ActorIdentity>(new Identify(null), limit.Token).ConfigureAwait(false);
            if (identity.Subject is null)
                return (HasAnswered: true, Report: null);
            var report = Unpack(await responder.Ask<byte[]>(Request, limit.Token).ConfigureAwait(false));
            return (HasAnswered: report is not null, report);
        }
        catch (Exception e) when (e is OperationCanceledException or AskTimeoutException or ArgumentException)
        {
            return (HasAnswered: false, Report: null);
        }
    }

    /// <summary>Null for bytes that are no report.</summary>
    public static ProcessReport? Unpack(byte[] packed) =>
        PackedJson.Unpack<ProcessReport>(packed) is { } report && report.IsComplete() ? report : null;

    private static ProcessUsage Usage()
    {
        using var process = Process.GetCurrentProcess();
        var uptime = DateTime.UtcNow - process.StartTime.ToUniversalTime();
        return new ProcessUsage(
            Math.Round(Environment.CpuUsage.TotalTime.TotalSeconds, 3), Math.Round(uptime.TotalSeconds, 3), process.WorkingSet64);
    }

    private sealed class Responder(ProcessReports reports) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is Request)
                reports.OwnAsync().PipeTo(Sender, success: report => PackedJson.Pack(report) ?? [], failure: _ => (byte[])[]);
            else
                Unhandled(message);
        }
    }
}
