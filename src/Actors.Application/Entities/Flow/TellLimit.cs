using Actors.Hosting.Configuration;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Flow;

/// <summary>The bound of the <c>Tell</c>s that wait for one connection; 0 for none. Thread-safe.</summary>
internal sealed class TellLimit(Config config, ILoggingAdapter log)
{
    public const string Setting = $"actors.{Key}";

    private const string Key = "max-waiting-tells";
    private const int MillisecondsPerLine = 1_000;

    private readonly long _maxBytes = In(config);
    private long _dropped;

    /// <exception cref="ConfigurationException">The setting is no number of bytes.</exception>
    public static long In(Config config) => config.HasPath(Setting) ? SettingsBlock.Of(config, "actors").Bytes(Key, otherwise: 0) : 0;

    /// <summary>True when the message must be dropped. The log gets the number of drops each second.</summary>
    public bool Drops(long waitingBytes, string region)
    {
        if (_maxBytes == 0 || waitingBytes <= _maxBytes)
            return false;
        if (Interlocked.Increment(ref _dropped) == 1)
            _ = ReportAsync(region);
        return true;
    }

    private async Task ReportAsync(string region)
    {
        await Task.Delay(MillisecondsPerLine).ConfigureAwait(false);
        var count = Interlocked.Exchange(ref _dropped, 0);
        log.Warning("Tells are dropped, {0} in a second and the first to '{1}': send fewer, or raise {2}", count, region, Setting);
    }
}
