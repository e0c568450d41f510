using System.Globalization;
using System.Net;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Forwarding;

namespace Actors.Edge.Settings;

/// <summary>Which viewers may ask for the paths of a behavior, and how often.</summary>
/// <param name="Allowed">Null for all addresses.</param>
/// <param name="Denied">Null for all addresses.</param>
internal sealed record ViewerLimits(AddressList? Allowed, AddressList? Denied, RateLimit? Rate)
{
    private const string Allow = "allow-addresses";
    private const string Deny = "deny-addresses";

    public static readonly string[] Keys = [Allow, Deny, RateLimit.Key];

    public bool IsClosed => Denied is null || Allowed is { Networks: [] };

    /// <param name="blockOf">Finds the block that has a setting.</param>
    /// <returns>Null without limits.</returns>
    public static ViewerLimits? Read(Func<string, SettingsBlock> blockOf)
    {
        var allowed = blockOf(Allow).Has(Allow) ? AddressList.Read(blockOf(Allow), Allow) : null;
        var rate = RateLimit.Read(blockOf(RateLimit.Key));
        var deniesNobody = blockOf(Deny).Words(Deny) is [] or ["none"];
        return allowed is null && deniesNobody && rate is null ? null : new(allowed, AddressList.Read(blockOf(Deny), Deny), rate);
    }

    /// <param name="address">Null if the server does not know it, as at a Unix socket.</param>
    public bool Allows(IPAddress? address)
    {
        if (address is null || TrustedProxies.UnknownViewer.Equals(address))
            return Allowed is null && Denied is { Networks: [] };
        return Allowed?.Contains(address) != false && Denied?.Contains(address) == false;
    }

    /// <summary>The networks that <c>allow-addresses</c> names and <c>deny-addresses</c> leaves open, among some others.</summary>
    public IEnumerable<IPNetwork> AllowedAmong(AddressList others) =>
        Allowed?.Intersect(others).Where(network => Denied?.Covers(network) == false) ?? [];

    /// <summary>True when one of these limits is stricter than in <paramref name="other"/>.</summary>
    public bool KeepOutMoreThan(ViewerLimits? other)
    {
        if (Allowed is not null && other?.Allowed?.Networks.All(Allowed.Covers) != true)
            return true;
        if (Denied is null)
            return true;
        var mustBeDenied = other?.Allowed?.Intersect(Denied) ?? Denied.Networks;
        if (mustBeDenied.Any(network => other?.Denied?.Covers(network) != true))
            return true;
        var keepsRate = Rate is null || other?.Rate?.PerSecond <= Rate.PerSecond;
        return !keepsRate;
    }
}

/// <summary>A viewer may send <paramref name="Requests"/> at once, and gets them back evenly during <paramref name="Period"/>.</summary>
/// <param name="Block">Where the setting stands. Behaviors that inherit it share one count.</param>
internal sealed record RateLimit(int Requests, TimeSpan Period, string Block)
{
    public const string Key = "rate-limit";

    private const int MaxRequests = 1_000_000;

    private static readonly Dictionary<string, TimeSpan> Periods = new(StringComparer.OrdinalIgnoreCase)
    {
        ["second"] = TimeSpan.FromSeconds(1),
        ["minute"] = TimeSpan.FromMinutes(1),
        ["hour"] = TimeSpan.FromHours(1),
    };

    public double PerSecond => Requests / Period.TotalSeconds;

    /// <summary>After this time, a refused viewer has a request again.</summary>
    public int RetrySeconds => (int)Math.Ceiling(Period.TotalSeconds / Requests);

    public static RateLimit? Read(SettingsBlock block)
    {
        if (!block.IsSet(Key))
            return null;
        var text = block.Text(Key, "");
        if (text.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var number, "per", var unit]
            && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var requests) && requests is > 0 and <= MaxRequests
            && Periods.TryGetValue(unit, out var period))
            return new RateLimit(requests, period, block.Path);
        throw block.Fault(Key, $"= {text} is not a rate: write 1 to {MaxRequests} per second, minute or hour, such as 600 per minute");
    }
}
