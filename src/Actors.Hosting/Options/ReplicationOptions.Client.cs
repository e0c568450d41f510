using Actors.Hosting.Clients;
using Actors.Membership;
using Actors.Storage;
using Akka.Configuration;

namespace Actors.Hosting;

// The settings of a client node.
public sealed partial class ReplicationOptions
{
    /// <summary>True without <see cref="Node"/> and <see cref="DataDirectory"/>, and with seeds or initial nodes.</summary>
    /// <remarks>A client node has no copies and no vote. It uses the groups of the nodes that have disks.</remarks>
    public bool IsClientNode => IsOpen && string.IsNullOrEmpty(Node) && string.IsNullOrEmpty(DataDirectory);

    /// <exception cref="ConfigurationException">One line that names the setting.</exception>
    internal ClientNodeSettings ValidatedClient(bool takesAnyCluster = false, bool isThin = false)
    {
        if (!takesAnyCluster)
            RequireClusterName();
        RequireMemory();
        var useless = Address.Length > 0 ? "address" : Http is not null ? "http" : Nodes.Count > 0 ? "nodes" : null;
        if (useless is not null)
            throw new ConfigurationException($"actors.{useless} needs actors.node and actors.data-directory: remove it for a client node");
        var tls = LoadIdentity();
        var usesGroups = !isThin || _groups.Count + _keyspaces.Count > 0;
        if (tls is { IsCallsOnly: true } && usesGroups)
        {
            throw new ConfigurationException($"actors.tls.folder = {TlsFolder}: {CallsOnly.RefusalOf(tls.Certificate)}: "
                + "call AddActorsClient without groups, or use a certificate with all rights");
        }

        try
        {
            return new ClientNodeSettings
            {
                Cluster = Cluster,
                Id = ClusterId.Length == 0 ? null : ParsedId(),
                Seeds = [.. Seeds.Select(SeedOf)],
                Client = Client.Validated(),
                Tls = tls,
                Insecure = Insecure,
                Memory = new MemoryBudget(Memory),
                Groups = _groups.ConvertAll(group => Name.Checked(group.Name, "group name")),
                Keyspaces = _keyspaces.ConvertAll(keyspace => Name.Checked(keyspace.Name, "keyspace name")),
                GroupKeys = GroupKeys.ToDictionary(),
            };
        }
        catch (ArgumentException e)
        {
            throw new ConfigurationException($"actors: {e.Message}", e);
        }
    }
}
