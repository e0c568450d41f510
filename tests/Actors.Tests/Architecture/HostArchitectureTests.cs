using System.Reflection;
using System.Text.RegularExpressions;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Persistence;

namespace Actors.Tests.Architecture;

/// <summary>Checks which folders of <c>Actors.Application</c> use each other, and who may look a part of the node up.</summary>
[Trait("Part", "checks")]
public sealed partial class HostArchitectureTests
{
    private const string Project = "src/Actors.Application";
    private const int MaxLookUps = 40;

    /// <summary>Folder → the folders it may use besides itself. Features, routes, borders, Node and Http may use all.</summary>
    private static readonly Dictionary<string, string[]> MayUse = new()
    {
        ["Platform"] = [],
        ["NamedTypes"] = ["CodeChecks"],
        ["CodeChecks"] = ["Entities", "NamedTypes"],
        ["Journal"] =
        [
            "NamedTypes", "Entities/Store", "Failover", "Import", "Indexes/Store", "Leases", "Moves/Store", "PersistentActors",
            "Projections", "Transactions/Store",
        ],
        ["Entities/Store"] = ["Indexes/Store", "Journal", "Moves/Store", "Transactions/Store"],
        ["Moves/Store"] = ["Entities/Store", "Import", "Journal"],
        ["Moves"] = ["Entities/Store", "Journal", "Moves/Store", "Transactions"],
        ["Transactions/Store"] = ["Entities/Store", "Indexes/Store", "Journal"],
        ["Transactions"] = ["Entities", "Entities/Store", "Indexes", "Indexes/Store", "Journal", "Members", "Transactions/Store"],
        ["Indexes/Store"] = ["Entities/Store", "Journal", "Transactions/Store"],
        ["Indexes"] = ["CodeChecks", "Entities", "Entities/Store", "Indexes/Store", "Journal", "NamedTypes", "Projections"],
        ["Leases"] = ["Journal"],
        ["PersistentActors"] = ["AkkaRepairs", "Entities", "Journal", "NamedTypes"],
        ["AkkaRepairs"] = ["Entities", "Failover", "Journal", "PersistentActors"],
        ["Failover"] = ["AkkaRepairs", "Members"],
        ["Members"] = ["AkkaRepairs", "Failover", "Journal", "NamedTypes"],
        ["Import"] = ["Journal", "Members", "PersistentActors"],
        ["Entities"] =
        [
            "AkkaRepairs", "CodeChecks", "Entities/Store", "Failover", "Indexes", "Indexes/Store", "Journal", "Members", "NamedTypes",
            "PersistentActors", "Projections", "Topics", "Transactions", "Transactions/Store",
        ],
        ["Projections"] =
            ["Entities", "Entities/Store", "Journal", "Members", "Moves/Store", "Node", "PersistentActors", "Transactions/Store"],
        ["Effects"] = ["Entities", "Entities/Store", "Journal"],
        ["Erasing"] =
        [
            "CodeChecks", "Entities", "Entities/Store", "Indexes", "Journal", "Members", "Moves/Store", "Projections", "Topics",
            "Transactions",
        ],
        ["Topics"] = ["Entities", "NamedTypes"],
        ["Contracts"] = ["CodeChecks", "Entities", "Indexes", "NamedTypes", "Topics"],
        ["Backups"] = ["Http"],
    };

    /// <summary>Akka creates these classes, or a public method of theirs gets only the actor system.</summary>
    private static readonly string[] Borders =
    [
        "AkkaCompletion", "ContractFile", "DeliveryReceiver", "DeliverySender", "Entities", "EntityIndex", "FailoverPlugin",
        "GatedMailbox", "HeldJoins", "HostLogger", "HostParts", "JournalMove", "MemoryTransport", "NodeServices", "PlanHosting",
        "PluginClient", "ProjectionHosting", "RefusedPeers", "ReliableLinksHosting", "RepeatingAsk", "ReplicatedJournal", "ReplicatedLease",
        "ReplicatedReadJournal", "ReplicatedSnapshotStore", "ReplicationConnection", "ReplicationHosting", "ReplicationProbes",
        "RequestMemory", "SharedTransport", "StreamTransport", "TypedGroupRequests",
    ];

    private static readonly Type[] Composition =
    [
        typeof(ApplicationParts), typeof(NodeLifecycle), typeof(StartStep), typeof(FeatureCheck), typeof(ClusterIdCheck), typeof(HttpApi),
        typeof(ReplicatedReadJournalProvider),
    ];

    private static readonly Assembly[] Host = [typeof(HostParts).Assembly, typeof(ActorsBuilder).Assembly];

    [Fact]
    public void A_folder_of_the_application_uses_only_the_folders_of_its_row()
    {
        var folders = FoldersOfTypes();
        var wrong =
            from type in folders.Keys
            where folders[type] is not ("" or "Node" or "Http") && !IsWiring(type) && !NameOf(type).Contains("Endpoint")
            from used in References.TypesOf(type).Where(folders.ContainsKey)
            where folders[used] is not "" && folders[used] != folders[type]
            where !MayUse.GetValueOrDefault(folders[type], []).Contains(folders[used])
            select $"{Outermost(type).Name} uses {Outermost(used).Name}: {folders[type]} must not use {folders[used]}";

        Assert.True(folders.Count > 500);
        Assert.False(wrong.Any(), string.Join('\n', wrong.Distinct()));
    }

    [Fact]
    public void Only_the_composition_the_features_and_the_borders_see_the_list_of_parts()
    {
        var others =
            from type in Host.SelectMany(assembly => assembly.GetTypes())
            where !IsWiring(type) && References.TypesOf(type).Contains(typeof(HostParts))
            select NameOf(type);

        Assert.Empty(others);
    }

    [Fact]
    public void Only_the_borders_look_a_part_up_and_they_do_so_at_most_40_times()
    {
        List<string> files =
        [
            .. from file in SourceFiles("src")
               from lookUp in LookUp().Matches(File.ReadAllText(file))
               select Path.GetFileNameWithoutExtension(file),
        ];

        Assert.Equal(string.Join(' ', Borders.Order()), string.Join(' ', files.Distinct().Order()));
        Assert.InRange(files.Count, 1, MaxLookUps);
    }

    [Fact]
    public void The_list_of_parts_is_the_only_extension_of_Akka_in_the_host() => Assert.Equal(
        [typeof(HostParts)], Host.SelectMany(assembly => assembly.GetTypes()).Where(typeof(Akka.Actor.IExtension).IsAssignableFrom));

    /// <summary>The namespaces are those of the manual, so the source says where a type is.</summary>
    private static Dictionary<Type, string> FoldersOfTypes()
    {
        var types = typeof(ActorsBuilder).Assembly.GetTypes().ToLookup(type => $"{type.Namespace}.{NameOf(type)}");
        var found =
            from file in SourceFiles(Project)
            let text = File.ReadAllText(file)
            let space = Namespace().Match(text).Groups[1].Value
            let path = Path.GetRelativePath(ManualPage.FileOf(Project), file).Split(Path.DirectorySeparatorChar)
            from declared in Declaration().Matches(text)
            from type in types[$"{space}.{declared.Groups[1].Value}"]
            select (Type: type, Folder: FolderOf(path));
        return found.DistinctBy(each => each.Type).ToDictionary();
    }

    // The stores are parts of the journal's state machine, so they must not use the rest of their subjects.
    private static string FolderOf(string[] path) => path switch
    {
        [var subject, "Store", ..] => $"{subject}/Store",
        [var folder, _, ..] => folder,
        _ => "",
    };

    private static IEnumerable<string> SourceFiles(string folder) =>
        Directory.EnumerateFiles(ManualPage.FileOf(folder), "*.cs", SearchOption.AllDirectories)
            .Where(file => !file.Split(Path.DirectorySeparatorChar).Contains("obj"));

    private static bool IsWiring(Type type) =>
        Outermost(type).IsAssignableTo(typeof(NodeFeature)) || Composition.Contains(Outermost(type)) || Borders.Contains(NameOf(type));

    private static string NameOf(Type type) => Outermost(type).Name.Split('`')[0];

    private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    [GeneratedRegex(@"(?m)^namespace ([\w.]+);")]
    private static partial Regex Namespace();

    [GeneratedRegex(@"(?m)^(?:internal|public) [a-z ]*(?:class|record|struct|interface|enum|union) ([A-Z]\w+)")]
    private static partial Regex Declaration();

    /// <summary>The extensions of this product, and its own setups.</summary>
    [GeneratedRegex(@"\b(HostParts|AkkaCheck|LinkHealth)\.Of\(|Setup\.Get<(?!DotNetty|T>|NodePlan>)")]
    private static partial Regex LookUp();
}
