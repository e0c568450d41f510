namespace Actors.Replication;

/// <summary>Stored data does not fit the classes of this program. A warning never quotes keys or values.</summary>
/// <param name="Collection">The name of the collection that holds the data; null for none.</param>
/// <param name="Problem">What is wrong, and what to do.</param>
internal sealed record DataWarning(string? Collection, Type Type, string Problem)
{
    public static DataWarning UnknownMember(string collection, Type type, string member) => new(
        collection,
        type,
        $"a stored {type.Name} has the unknown member '{member}', which is lost when this program stores the value again: "
        + "give a renamed member [JsonPropertyName], or keep a removed one with [JsonIgnore]");

    public static DataWarning ChangedKey(string collection, Type type) => new(
        collection,
        type,
        $"a stored key of the type {type.Name} no longer encodes to its bytes, so look-ups miss it: "
        + "go back to the earlier type and codec, and copy the items to a new collection if the key must change");
}
