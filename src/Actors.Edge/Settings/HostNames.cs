using System.Buffers;
using Actors.Hosting.Configuration;

namespace Actors.Edge.Settings;

/// <summary>The entries of <c>hosts</c>. The star of <c>*.shop.test</c> stands for one label, as it does in a certificate.</summary>
internal static class HostNames
{
    private static readonly SearchValues<char> LabelCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789-");

    /// <param name="domain">That of the network.</param>
    public static string Read(SettingsBlock block, string host, string domain)
    {
        if (!host.Contains('*', StringComparison.Ordinal))
            return Distribution.HostName(block, "hosts", host);
        if (host is not ['*', '.', .. var parent] || Uri.CheckHostName(parent) is not UriHostNameType.Dns)
            throw block.Fault("hosts", $"has '{host}', but a star can only be the first label of a name: write such as \"*.example.com\"");
        var wildcard = $"*.{Distribution.HostName(block, "hosts", parent)}";
        return wildcard.EndsWith($".{domain}", StringComparison.Ordinal)
            ? throw block.Fault("hosts", $"has {host}, which covers names that the network gives: choose a name outside {domain}")
            : wildcard;
    }

    /// <summary>The text behind the star of the wildcard that covers a host. Empty if none can.</summary>
    /// <param name="host">In lower case.</param>
    public static ReadOnlySpan<char> BehindStar(ReadOnlySpan<char> host) =>
        host.IndexOfAnyExcept(LabelCharacters) is > 0 and < 64 and var end && host[end] == '.' ? host[end..] : [];

    /// <summary>Wildcards and IP addresses need certificate files.</summary>
    public static bool IsOrderable(string host) => Uri.CheckHostName(host) is UriHostNameType.Dns;
}
