using System.Buffers.Binary;
using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.Sharding;
using Actors.Storage;

namespace Actors.Swarms;

/// <summary>A node of a <see cref="SimCluster"/>: a name, settings and a data folder, on a machine that may change.</summary>
internal sealed class SimMember(SimCluster cluster, NodeId name, SimSettings settings, SimNode machine)
{
    // A real folder has these two in a file beside the store.
    private static readonly byte[] FolderKey = [0, .. "folder"u8];
    private static readonly byte[] FormatKey = [0, .. "format"u8];

    private Life? _life;
    private bool _isChosen;

    public NodeId Name => name;

    /// <summary>A change counts from the next start.</summary>
    public SimSettings Settings { get; set; } = settings;

    /// <summary>Its name is the node's address.</summary>
    public SimNode Machine { get; private set; } = machine;

    /// <summary>The latest run.</summary>
    public DiskNode Node { get; private set; } = null!;

    public IClusterAdmin Admin => Node.Admin;

    public LocalRoot Local => Node.Root!.Local;

    /// <summary>True from <see cref="Start"/> to <see cref="Stop"/>. The node then starts whenever its machine does.</summary>
    public bool IsOn { get; private set; }

    public bool IsUp => _life is { IsDead: false };

    /// <summary>The line with which the latest run was refused; usually null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>True when a released program cannot open the data folder.</summary>
    public bool HasNewFormat => Machine.Disk.Get(Table.Meta, FormatKey) is not null;

    /// <summary>True when the data folder has a copy of the group.</summary>
    public bool Holds(GroupId group) =>
        new GroupKeys(group) is var keys && (Machine.Disk.Scan(Table.Log, keys.Entry(0), keys.Entry(long.MaxValue)).Any()
            || Machine.Disk.Scan(Table.State, keys.Begin, keys.End).Any());

    /// <summary>Starts the node, after a crash if it runs.</summary>
    public void Start()
    {
        Stop();
        if (cluster.At(Machine.Id) is { } other)
            throw new InvalidOperationException($"{other.Name} runs on {Machine.Id}");
        if (Machine.IsUp)
            Machine.Crash();
        IsOn = true;
        Machine.Restart();
    }

    /// <summary>Crashes the node. Only <see cref="Start"/> starts it again.</summary>
    public void Stop()
    {
        if (IsOn && Machine.IsUp)
            Machine.Crash();
        IsOn = false;
    }

    /// <summary>Stops the node, and returns an image of its disk.</summary>
    public SortedTable[] TakeImage()
    {
        Stop();
        return Machine.Disk.Image();
    }

    /// <summary>Starts the node from an image, and at another address if one is given.</summary>
    public void StartFrom(SortedTable[] image, string? address = null)
    {
        Stop();
        Machine = address is null ? Machine : cluster.MachineAt(address);
        Machine.Disk.Restore(image);
        Start();
    }

    /// <summary>Starts the node with a new disk.</summary>
    public void StartEmpty(string? address = null) => StartFrom([new(), new(), new()], address);

    /// <summary>Stops the node, and does what <c>actors nodes choose</c> does.</summary>
    public void Choose()
    {
        Stop();
        _isChosen = true;       // a simulated store opens only while its machine runs
    }

    public override string ToString() => $"{Name}";

    /// <summary>Builds the shipped node. False when the disk fails at once, so that the process ends.</summary>
    public bool Boot(SimNodeContext context)
    {
        var (file, store) = (Settings, context.OpenStore());
        if (file.IsReleased && HasNewFormat)
            throw new InvalidOperationException($"a released program cannot open the data folder of {Name}");
        if (Open(context, store) is not { } disk)
            return false;
        if (_isChosen)
            FolderChoice.TryChoose(store);
        _isChosen = false;
        Refusal = null;
        var network = new SimAddresses(context, Name, file.Listed);
        var parts = SimParts.Of(context, file.Listed) with
        {
            Node = Name,
            Peers = network,
            Disk = disk,
            ReplaceAfter = file.ReplaceAfter,
            Cluster = file.IsReleased ? null : JoiningOf(file, network, store),
        };
        Node = new DiskNode(file.Parts(parts), file.AllGroups());
        _life = context.Node.CurrentLife;
        foreach (var keyspace in file.Keyspaces)
            Node.AddKeyspace(AsRead(keyspace, file));
        Node.Jobs.Start("end the start", stop => EndStartAsync(Node, file, stop));
        context.OnHint(hint =>
        {
            foreach (var peer in Node.Nodes.Where(peer => network.AddressOf(peer) == hint.Peer.Value))
                Node.Hint(peer, hint.Suspected);
        });
        return true;
    }

    private KeyspaceSettings AsRead(KeyspaceSettings keyspace, SimSettings file)
    {
        keyspace = keyspace with { IsOpen = file.IsOpen, Nodes = [.. file.Listed.Union([Name])] };
        var hasPromise = keyspace.HasHomes || keyspace.SurvivesRegion || keyspace.HomeRegion.Length > 0;
        return hasPromise ? (keyspace with { Zones = new Dictionary<NodeId, string> { [Name] = file.Zone } }).Validated() : keyspace;
    }

    private static async Task EndStartAsync(DiskNode node, SimSettings file, CancellationToken stop)
    {
        await Task.Delay(file.StartTime, node.Time, stop).ConfigureAwait(false);
        foreach (var group in file.LateGroups)
            node.AddDeclaredGroup(group);
        node.Root?.Absences.Start(node.Jobs);
    }

    private static NodeDisk? Open(SimNodeContext context, IStore store)
    {
        try
        {
            if (store.Get(Table.Meta, FolderKey) is not { } folder)
                Put(store, FolderKey, folder = RootFields.Encode(w => w.UInt128(Incarnation.Draw(context.Random).Value)));
            var incarnation = new Incarnation(BinaryPrimitives.ReadUInt128LittleEndian(folder));
            return new NodeDisk("simulation", store, incarnation, NodeStart.Next(store, context.Clock))
            {
                Volume = context.Node.Disk.Volume,
            };
        }
        catch (StoreFailedException)
        {
            return null;
        }
    }

    private static void Put(IStore store, byte[] key, byte[] value)
    {
        var writes = new WriteSet();
        writes.Put(Table.Meta, key, value);
        store.Write(writes, sync: true);
    }

    private ClusterSettings JoiningOf(SimSettings file, SimAddresses network, IStore store)
    {
        var seeds = file.Seeds ?? (() => file.IsOpen ? cluster.Running.Select(member => member.Machine.Id.Value) : []);
        return new ClusterSettings
        {
            Network = network,
            InitialNodes = file.FirstNodes,
            NamesInitialNodes = file.InitialNodes.Count > 0,
            Listed = file.Listed,
            IsOpen = file.IsOpen,
            Seeds = _ => Task.FromResult<(IReadOnlyList<string>, bool)>(([.. seeds()], true)),
            Id = file.ClusterId,
            Zone = file.Zone,
            RootBegins = () => Put(store, FormatKey, [1]),
            Refused = why => cluster.Simulation.Note(Refusal = why),
        };
    }
}
