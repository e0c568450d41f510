using System.Diagnostics.Metrics;
using System.Net.Security;

namespace Actors.Edge.Certificates;

/// <summary>Reports the certificates that the viewers of an edge get, from orders and from files.</summary>
internal static class CertificateMetrics
{
    /// <param name="meters">The gauges end with it.</param>
    /// <param name="ordered">The edge's present ones.</param>
    /// <param name="files">Each host with a certificate file, and that certificate unless it cannot be read.</param>
    public static void Observe(
        IMeterFactory meters, TimeProvider time, Func<ServedCertificates> ordered,
        Func<IReadOnlyDictionary<string, SslStreamCertificateContext?>> files)
    {
        var meter = meters.Create("Actors");
        meter.CreateObservableGauge(
            "actors.site.certificate.remaining", () => Measure((_, until) => until - time.GetUtcNow()),
            "s", "Time until the certificate of a host expires; 0 without one");
        meter.CreateObservableGauge(
            "actors.site.certificate.lifetime", () => Measure((from, until) => until - from),
            "s", "Time for which the certificate of a host was issued; 0 without one");
        meter.CreateObservableGauge(
            "actors.site.certificate.failures", () => ordered().Records.Select(record => Of(record.Host, record.Failures)),
            "{order}", "Orders that have failed since the last certificate of a host");

        IEnumerable<Measurement<double>> Measure(Func<DateTimeOffset, DateTimeOffset, TimeSpan> span)
        {
            var (served, fromFiles) = (ordered(), files());
            foreach (var host in served.Records.Select(record => record.Host).Union(fromFiles.Keys))
            {
                var own = served.Of(host, fromFiles.GetValueOrDefault(host), time.GetUtcNow())?.TargetCertificate;
                yield return Of(host, own is null ? 0 : span(own.NotBefore, own.NotAfter).TotalSeconds);
            }
        }
    }

    private static Measurement<double> Of(string host, double value) => new(value, new KeyValuePair<string, object?>("host", host));
}
