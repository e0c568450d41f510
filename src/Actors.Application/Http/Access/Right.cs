namespace Actors.Hosting.Http;

/// <summary>What a token may do. Each right includes those before it.</summary>
internal enum Right
{
    /// <summary>The route needs no token.</summary>
    None,

    /// <summary>The route needs a token, with any right and for any group.</summary>
    Any,

    Read,

    /// <summary>Includes reading, because the answer to a write can show a value.</summary>
    Write,

    /// <summary>Includes the others, because a backup reads everything and a restore writes it.</summary>
    Operate,
}

/// <summary>A group or a keyspace, as the limit of a token or the subject of a request.</summary>
internal readonly record struct Scope(string Kind, string Name)
{
    public static Scope Group(string name) => new("group", name);

    public static Scope Keyspace(string name) => new("keyspace", name);

    public override string ToString() => $"{Kind}:{Name}";
}
