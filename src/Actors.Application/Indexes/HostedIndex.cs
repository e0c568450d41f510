using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence;
using Actors.Persistence.IndexStore;

namespace Actors.Indexes;

/// <summary>One index on a node that has its class.</summary>
internal sealed class HostedIndex(HostedClass owner, DeclaredIndex declared, NamedTypeOptions options, Upgrades upgrades)
{
    private IndexGroups? _groups;

    public HostedClass Owner => owner;

    public IndexLayout Layout => declared.Layout;

    public string Name => Layout.Name;

    /// <summary>A hash of all code that turns the events into rows.</summary>
    public long Code { get; } = owner.Class.FingerprintWith(upgrades, declared.Code);

    /// <summary>The members that can build the index have this role of Akka.</summary>
    public string Role => RoleOf(Name, Layout.Hash);

    /// <summary>Those among them that make the same rows as this one.</summary>
    public string RoleOfCode => $"{Role}-{Code:x16}";

    private RowMaker Maker => field ??= declared.MakerWith(options);

    public static string RoleOf(string name, long layout) => $"actors-index-{Uri.EscapeDataString($"{name}#{layout:x16}")}";

    /// <summary>An entity has one journal for the life of its process.</summary>
    public IndexGroups In(JournalGroups groups) => _groups ?? LazyInitializer.EnsureInitialized(ref _groups, () =>
        new IndexGroups(new IndexDefinition(Name, Layout.Hash, owner.Ids, usesClaims: Layout.IsUnique && groups.Count > 1), Code, groups));

    /// <param name="state">Null for an entity without events.</param>
    /// <param name="mayFail">True puts a failure into the result. Otherwise it is thrown.</param>
    public RowSet RowsOf(object? state, JournalGroups groups, bool mayFail)
    {
        try
        {
            return new RowSet { Index = In(groups).Definition.Id, Code = Code, Rows = state is null ? [] : Maker(state) };
        }
        catch (Exception e) when (mayFail && e is not OutOfMemoryException)
        {
            return FailureOf(e, groups);
        }
    }

    public RowSet FailureOf(Exception cause, JournalGroups groups)
    {
        const int MaxLength = 500;
        var reason = string.Concat(PortableReplies.MessageOf(cause).EnumerateRunes().Take(MaxLength));
        return new RowSet { Index = In(groups).Definition.Id, Code = Code, State = RowsState.Failed, Failure = reason };
    }
}
