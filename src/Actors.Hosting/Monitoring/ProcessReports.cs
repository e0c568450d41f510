using System.Diagnostics;
using Actors.Hosting.Journals;
using Akka.Actor;

namespace Actors.Hosting.Monitoring;

/// <summary>Makes the report of this process, and gets those of others by Akka.Remote. Nothing is measured until somebody asks.</summary>
internal static class ProcessReports
{
    private const string ActorName = "replication-process";
    private const long Request = 1;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Begins to answer other processes.</summary>
    public static void Serve(ActorSystem system) => system.ActorOf(Props.Create<Responder>(), ActorName);

    public static async Task<ProcessReport> OwnAsync(ActorSystem system)
    {
        var journal = IJournalFeature.Of(system);
        var member = journal is null ? null : await journal.ReportMemberAsync(system).ConfigureAwait(false);
        var usage = NodePlatform.Of(system).HasRealTime ? Usage() : new ProcessUsage(0, 0, 0);
        return new ProcessReport(usage, IsClient: NodePlan.Of(system).Kind is NodeKind.Client, member)
        {
            Sql = journal?.ReportSql(system),
        };
    }

    /// <summary>Null when the process does not answer, or serves no reports.</summary>
    public static async Task<ProcessReport?> AskAsync(ActorSystem system, Address address) =>
        (await TryAskAsync(system, address).ConfigureAwait(false)).Report;

    /// <summary>A process that serves no reports answers too.</summary>
    public static async Task<(bool HasAnswered, ProcessReport? Report)> TryAskAsync(ActorSystem system, Address address)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        if (address == provider.DefaultAddress)
            return (HasAnswered: true, await OwnAsync(system).ConfigureAwait(false));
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

    private sealed class Responder : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is Request)
                OwnAsync(Context.System).PipeTo(Sender, success: report => PackedJson.Pack(report) ?? [], failure: _ => (byte[])[]);
            else
                Unhandled(message);
        }
    }
}
