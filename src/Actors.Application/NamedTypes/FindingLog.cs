using System.Collections.Concurrent;
using Actors.Typed.RoundTrips;
using Akka.Actor;
using Akka.Event;

namespace Actors.Hosting.NamedTypes;

/// <summary>Logs each finding once, with one warning for each type. Findings quote no values, so the types bound their number.</summary>
internal sealed class FindingLog
{
    private readonly ConcurrentDictionary<(Finding Finding, string Lead), bool> _logged = [];

    public static ILoggingAdapter LogOf(ActorSystem system) => Logging.GetLogger(system.EventStream, typeof(NamedTypesHosting).FullName!);

    public static string LineOf(IEnumerable<Finding> findings) => string.Join(". ", findings.Select(finding => finding.Text));

    public void Warn(ActorSystem system, IEnumerable<Finding> findings, string lead = "")
    {
        foreach (var ofType in findings.Where(finding => _logged.TryAdd((finding, lead), true)).GroupBy(finding => finding.Type))
            LogOf(system).Warning("named types: {0}{1}", lead, LineOf(ofType));
    }
}
