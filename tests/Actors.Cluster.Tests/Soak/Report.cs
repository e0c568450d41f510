using System.Globalization;

namespace Actors.Cluster.Tests.Soak;

/// <summary>Prints lines about one subject, each with the time in UTC.</summary>
internal sealed class Report(string subject) : ITestOutputHelper
{
    public void WriteLine(string message) => Console.WriteLine($"{DateTime.UtcNow:T} {subject}: {message}");

    public void WriteLine(string format, params object[] args) => WriteLine(string.Format(CultureInfo.InvariantCulture, format, args));
}
