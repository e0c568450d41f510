using Akka.Actor;
using Akka.Cluster;

namespace Actors.Hosting.Monitoring;

/// <summary>How people and programs name the members of an Akka cluster.</summary>
internal static class MemberNames
{
    public static string HostAndPort(Address address) => new NodeAddress(address.Host ?? "", address.Port ?? 0).ToString();

    /// <summary>The host and the port, which all runs of a node share.</summary>
    public static string EndpointOf(string run) => run.Split('@')[^1].Split('#')[0];

    /// <summary>Names one start of a process, as the roster does.</summary>
    public static string RunOf(UniqueAddress member) => FormattableString.Invariant($"{member.Address}#{member.Uid}");
}
