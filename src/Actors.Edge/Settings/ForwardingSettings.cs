using System.Net;
using Actors.Hosting.Configuration;
using Actors.HttpCache.Forwarding;
using Actors.HttpCache.Values;

namespace Actors.Edge.Settings;

/// <summary>Reads the settings that say what an origin learns about a viewer, for a single edge and for a network.</summary>
internal static class ForwardingSettings
{
    public static string ReadOriginHost(SettingsBlock block)
    {
        var choice = block.Has("origin-host") ? block.Text("origin-host", "origin, viewer or a host name") : OriginHosts.Origin;
        return choice.ToLowerInvariant() is var plain && OriginHosts.IsValid(plain)
            ? plain
            : throw block.Fault("origin-host", $"= {choice} is not possible: write origin, viewer or a host name such as www.example.com");
    }

    public static TrustedProxies ReadTrustedProxies(SettingsBlock block, bool usesProxyProtocol)
    {
        const string Key = "trusted-headers";
        var (networks, all) = (ReadNetworks(block, "trusted-proxies"), TrustedProxies.AllHeaders);
        if (!block.Has(Key))
            return new(networks) { SetNoHeaders = usesProxyProtocol };
        if (block.Words(Key).Except(all, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } other)
            throw block.Fault(Key, $"has '{other}': possible are {string.Join(", ", all)}");
        return networks.Length == 0
            ? throw block.Fault(Key, "needs trusted-proxies: list the addresses of the balancers there")
            : new(networks) { IgnoredHeaders = [.. all.Except(block.Words(Key), StringComparer.OrdinalIgnoreCase)] };
    }

    public static HarmlessHeaders ReadHarmlessHeaders(SettingsBlock block)
    {
        const string Key = "harmless-headers";
        foreach (var pattern in block.Words(Key))
        {
            if (!HarmlessHeaders.IsPlainName(pattern))
                throw block.Fault(Key, $"has '{pattern}', which is not the name of a header: write such as \"X-Trace-*\"");
            if (Array.Find(["Cookie", "Authorization"], new HarmlessHeaders([pattern]).IsHarmless) is { } login)
                throw block.Fault(Key, $"has '{pattern}', but {login} names a user: list only headers that do not");
        }

        return new HarmlessHeaders(block.Words(Key));
    }

    /// <summary>One line for each <c>allow-addresses</c> that lets a balancer in, and with it each viewer that it does not name.</summary>
    public static IEnumerable<string> OverlapWarnings(IEnumerable<Behavior> behaviors, TrustedProxies proxies)
    {
        var trusted = new AddressList(proxies.Networks);
        return
            from behavior in behaviors
            where behavior.OwnGuards.Limits?.Allowed is not null
            from network in behavior.Limits!.AllowedAmong(trusted).Take(1)
            select $"allow-addresses of {behavior.Cache.Path} and trusted-proxies both have {network}, so a balancer's request without "
                + "X-Forwarded-For passes: list only the balancers in trusted-proxies, and add them to deny-addresses";
    }

    public static IPNetwork[] ReadNetworks(SettingsBlock block, string key) => [.. block.Words(key).Select(text =>
        NetworkOf(text) ?? throw block.Fault(key, $"has '{text}', which is not a network: write such as \"10.0.0.0/8\""))];

    /// <summary>A single address is a network too. The parser would also take <c>10.1</c>, as 10.0.0.1.</summary>
    private static IPNetwork? NetworkOf(string text)
    {
        var isV6 = text.Contains(':', StringComparison.Ordinal);
        var whole = text.Contains('/', StringComparison.Ordinal) ? text : $"{text}/{(isV6 ? 128 : 32)}";
        return IPNetwork.TryParse(whole, out var network) && (isV6 || network.ToString() == whole) ? network : null;
    }
}
