using System.Reflection;
using System.Text.RegularExpressions;
using Actors.Storage;
using Akka.Actor;

namespace Actors.Tests.Architecture;

/// <summary>
/// Checks which folders of the library use each other, and what its actors must not do. The tests read the compiled library, so they also find types with a
/// full name.
/// </summary>
[Trait("Part", "checks")]
public sealed class ArchitectureTests
{
    private static readonly Assembly Library = typeof(ActorsConfig).Assembly;

    /// <summary>Folder → the folders it may use besides itself. A new folder is entered here with its first file.</summary>
    private static readonly Dictionary<string, string[]> MayUse = new()
    {
        [""] = [],
        ["Membership"] = [],
        ["Platform"] = [],
        ["Timing"] = ["Platform"],
        ["Wire"] = [],
        ["Storage"] = ["Timing", "Wire"],       // the writer measures its syncs with the node's clock
        ["Delivery"] = ["Membership", "Timing", "Storage", "Wire"],
        ["Broadcast"] = ["Delivery", "Membership", "Timing", "Storage", "Wire"],
        ["Regions"] = ["Timing"],
        ["Replication"] = ["Membership", "Regions", "Timing", "Storage", "Wire"],
        ["Typed"] = ["Membership", "Replication", "Storage", "Wire"],
        ["GroupDirectory"] = ["Membership", "Replication", "Wire"],
        ["Balancing"] = ["Membership", "Replication"],
        ["Sharding"] = ["Balancing", "Membership", "Replication", "Storage", "Timing", "Typed", "Wire"],
        ["Backups"] = ["Membership", "Replication", "Sharding", "Timing", "Wire"],
        ["Clustering"] =
            ["Backups", "Balancing", "Broadcast", "GroupDirectory", "Membership", "Replication", "Sharding", "Storage", "Timing", "Wire"],
    };

    [Fact]
    public void Folders_use_only_the_folders_below_them()
    {
        var wrong = from type in OwnTypes()
                    from used in References.TypesOf(type)
                    where used.Assembly == Library && used.Namespace is not null && Folder(used) != Folder(type)
                    where used != typeof(LocalProps)        // it stands for Akka's Props, and uses no folder
                    where !MayUse.TryGetValue(Folder(type), out var allowed) || !allowed.Contains(Folder(used))
                    select $"{type} uses {used}: {Folder(type)} must not use {Folder(used)}";
        Assert.Empty(wrong.Distinct());
    }

    [Fact]
    public void A_folder_of_Clustering_uses_only_those_before_it() => ShouldUseOnlyEarlierFolders(
        FoldersOfTypes("src/Actors/Clustering", "Actors.Clustering"),
        ["Root", "Parts", "Greetings", "Catalog", "Moves", "Backups", "Health", "Admin", "Clustering", "Clients"]);

    [Fact]
    public void A_part_of_the_replica_uses_only_those_before_it_and_never_the_actor()
    {
        var folders = FoldersOfTypes("src/Actors/Replication/Replica", "Actors.Replication");
        foreach (var type in OwnTypes().Where(type => Outermost(type).IsAssignableTo(typeof(Replication.Replica))))
            folders[type] = "the actor";

        ShouldUseOnlyEarlierFolders(folders, ["Replica", "Store", "Transfer", "Retention", "Requests", "Inspection", "the actor"]);
    }

    [Fact]
    public void The_library_references_only_the_core_of_Akka()
    {
        var akka = Library.GetReferencedAssemblies().Select(a => a.Name!).Where(a => a.StartsWith("Akka", StringComparison.Ordinal));
        Assert.Equal(["Akka"], akka);
    }

    /// <summary>Nothing may make a run depend on anything but its seed, or make an actor wait. The simulation could not repeat such a run.</summary>
    [Fact]
    public void The_library_uses_no_Ask_no_PipeTo_no_thread_no_wall_clock_and_no_unseeded_random_source()
    {
        var wrong = from type in OwnTypes()
                    where type != typeof(Timing.SystemClock)        // the one place that reads the machine's clocks
                        && type != typeof(DiskDispatcher)           // the one thread: it waits for the disk
                        && type != typeof(Wire.DirectExecutor)      // gives a thread back to its owner; a simulation has its own dispatcher
                    from member in References.UsedBy(type)
                    where IsBanned(member)
                    select $"{type} uses {member.DeclaringType}.{member.Name}";
        Assert.Empty(wrong.Distinct());
    }

    [Fact]
    public void Actors_do_not_await()
    {
        var wrong = from type in OwnTypes()
                    where typeof(ActorBase).IsAssignableFrom(type)
                    from method in type.GetMethods(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
                    where typeof(Task).IsAssignableFrom(method.ReturnType) || method.IsDefined(typeof(System.Runtime.CompilerServices.AsyncStateMachineAttribute))
                    select $"{type}.{method.Name}";
        Assert.Empty(wrong);
    }

    [Fact]
    public void Only_node_actors_watch_their_children_and_receivers_their_local_consumers()
    {
        var watching = from type in OwnTypes()
                       from member in References.UsedBy(type)
                       where member.Name is "Watch" or "WatchWith" && typeof(ICanWatch).IsAssignableFrom(member.DeclaringType)
                       select type;
        Assert.Equal(["DeliveryReceiver", "ReplicationNode"], watching.Select(type => type.Name).Distinct().Order());
    }

    [Fact]
    public void The_scan_finds_every_forbidden_call_in_a_sample()
    {
        // Without this test, a broken reader of IL that finds nothing would pass all tests above.
        var used = References.UsedBy(typeof(Offender)).Where(IsBanned).Select(m => m.Name).Distinct().Order();
        Assert.Equal(["Ask", "PipeTo", "Run", "get_Shared", "get_UtcNow"], used);
        Assert.Contains(typeof(Replication.LogEntry), References.TypesOf(typeof(Replication.ReplicatedLog)));
        Assert.Contains(typeof(Storage.WriteSet), References.TypesOf(typeof(Replication.StateSpace)));
    }

    /// <summary>Such folders share one namespace, so the source says where a type is.</summary>
    private static Dictionary<Type, string> FoldersOfTypes(string root, string space)
    {
        const string Declaration = @"(?m)^(?:internal|public) [a-z ]+(\w+)";
        var types = OwnTypes().Where(type => type.Namespace == space).ToLookup(type => Outermost(type).Name.Split('`')[0]);
        return (
            from file in Directory.GetFiles(ManualPage.FileOf(root), "*.cs", SearchOption.AllDirectories)
            from declared in Regex.Matches(File.ReadAllText(file), Declaration)
            from type in types[declared.Groups[1].Value]
            select (type, Directory.GetParent(file)!.Name)).Distinct().ToDictionary();
    }

    private static void ShouldUseOnlyEarlierFolders(Dictionary<Type, string> folders, List<string> order)
    {
        var wrong = from type in folders.Keys
                    from used in References.TypesOf(type).Where(folders.ContainsKey)
                    where order.IndexOf(folders[used]) > order.IndexOf(folders[type])
                    select $"{type} uses {used}: {folders[type]} must not use {folders[used]}";

        Assert.Equal(order.Order(), folders.Values.Distinct().Order());
        Assert.Equal("", string.Join('\n', wrong.Distinct()));
    }

    private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    private static bool IsBanned(MemberInfo member) => (member.DeclaringType?.FullName, member.Name) switch
    {
        (_, "Ask" or "PipeTo") when member.DeclaringType!.Namespace!.StartsWith("Akka", StringComparison.Ordinal) => true,
        ("System.Threading.Tasks.Task", "Run") or ("System.Threading.Tasks.TaskFactory", "StartNew") or ("System.Threading.Thread", "Start" or "Sleep") => true,
        ("System.DateTime" or "System.DateTimeOffset", "get_Now" or "get_UtcNow") => true,
        ("System.Random", "get_Shared") or ("System.Guid", "NewGuid") => true,
        ("System.Random", ".ctor") => ((ConstructorInfo)member).GetParameters().Length == 0,
        _ => false,
    };

    private static IEnumerable<Type> OwnTypes() => Library.GetTypes().Where(t => t.Namespace?.StartsWith("Actors", StringComparison.Ordinal) == true);

    private static string Folder(Type type) => type.Namespace!.Split('.') is [_, var folder, ..] ? folder : "";

    private sealed class Offender
    {
        public static object[] Offend(IActorRef actor) =>
            [actor.Ask("x"), Task.FromResult(1).PipeTo(actor), Task.Run(() => 1), DateTime.UtcNow, Random.Shared];
    }
}
