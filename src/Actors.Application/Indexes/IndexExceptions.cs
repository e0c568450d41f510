using Actors.Persistence.IndexStore;
using Actors.Wire;

namespace Actors.Indexes;

/// <summary>Another entity has a unique key, so the commit has stored nothing. The text shows neither the key nor that entity.</summary>
internal sealed class KeyTakenException(string index) : Exception($"the key is taken in the unique index '{index}'")
{
    public string Index => index;
}

/// <summary>A unique index cannot tell yet whether a key is free, so the commit has stored nothing. Its request must run again.</summary>
internal sealed class IndexIncompleteException(string index, string why)
    : Exception($"the unique index '{index}' takes no new key now: {why}")
{
    public static string WhyBelowLevel => $"it needs {VersionNames.Own} on all nodes of the journal";

    public static IndexIncompleteException Building(IndexDefinition index) => new(index.Name, "it is being built; see 'actors indexes'");

    public static IndexIncompleteException BelowLevel(IndexDefinition index) => new(index.Name, WhyBelowLevel);
}
