using System.IO.Hashing;
using System.Text;
using System.Text.Json.Serialization;

namespace Actors.Backups;

/// <summary>Where values of a name were stored. The numbers are stored, so they stay.</summary>
internal enum StoredIn
{
    None = 0,
    Events = 1,
    Messages = 2,

    /// <summary>The snapshots of an entity that has lost events, and so cannot replay.</summary>
    Snapshots = 3,
}

/// <summary>The JSON shape of a name, as a process has declared it. Without a shape, it says where its values were stored.</summary>
/// <param name="Application">The name of the actor system.</param>
/// <param name="Name">For a state machine, it begins with the group and a slash.</param>
internal sealed record KeptContract(string Application, string Name, string Shape, StoredIn StoredIn = StoredIn.None)
{
    /// <summary>The parts that no comparison looks into; usually empty.</summary>
    public string NotCompared { get; init; } = "";

    /// <summary>A JSON object with the values that missing members get, by their names. Null if 0.5.0 has recorded it.</summary>
    /// <remarks>It lacks a name that has different defaults in two types.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Defaults { get; init; }

    /// <summary>Tells the contracts of one name apart.</summary>
    internal string Version => StoredIn is StoredIn.None
        ? $"{XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(Shape)):x16}"
        : StoredIn.ToString().ToLowerInvariant();

    /// <summary>The group or keyspace of a state machine's contract. Null for a named type.</summary>
    internal string? Group => Name.Split('/') is [var group, _, ..] ? group : null;
}
