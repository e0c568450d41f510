namespace Actors.Hosting.Http;

/// <summary>One route of the API. The server, the check of rights and the OpenAPI document all read this entry.</summary>
/// <param name="Method">The method. A route for <c>GET</c> also answers <c>HEAD</c>.</param>
/// <param name="Path">The path below the prefix, with parameters in braces.</param>
/// <param name="Right">What a token must be allowed to do.</param>
/// <param name="Name">The name of the method in a generated client.</param>
/// <param name="Summary">For the OpenAPI document.</param>
/// <param name="Handle">Answers a request that was admitted.</param>
internal sealed record ApiRoute(string Method, string Path, Right Right, string Name, string Summary, Func<ApiRequest, Task> Handle)
{
    /// <summary>The group or keyspace that a request concerns. By default, the path names it. Null stands for the whole cluster.</summary>
    public Func<ApiRequest, Scope?> Concerns { get; init; } = request => request.ScopeOfPath;

    /// <summary>The parameters in the query and in headers.</summary>
    public IReadOnlyList<ApiParameter> Parameters { get; init; } = [];

    public ApiContent? Body { get; init; }

    /// <summary>The statuses of success, each with its content. Null stands for no content.</summary>
    public IReadOnlyList<(int Status, ApiContent? Content)> Answers { get; init; } = [(204, null)];

    /// <summary>Sets <see cref="Answers"/> to status 200 with this content.</summary>
    public ApiContent Answer
    {
        init => Answers = [(200, value)];
    }

    /// <summary>True for a health check. It needs no login, and is answered under any host name.</summary>
    public bool IsHealthCheck { get; init; }

    /// <summary>True for the many requests within one operation. They are logged like reads.</summary>
    public bool IsRoutine { get; init; }

    /// <summary>True when every method is answered as <see cref="Method"/> is.</summary>
    public bool TakesAnyMethod { get; init; }
}

/// <summary>A parameter of a route. A text alone stands for an optional text in the query.</summary>
/// <param name="Name">The name.</param>
/// <param name="Type">The type in JSON Schema: <c>string</c>, <c>integer</c> or <c>boolean</c>.</param>
internal sealed record ApiParameter(string Name, string Type = "string", bool IsRequired = false, bool IsHeader = false)
{
    public static implicit operator ApiParameter(string name) => new(name);

    public static ApiParameter Number(string name) => new(name, "integer");

    public static ApiParameter Required(string name, string type = "string") => new(name, type, IsRequired: true);

    public static ApiParameter Header(string name) => new(name, IsHeader: true);
}

/// <summary>The body of a request or an answer.</summary>
/// <param name="MediaType">The media type.</param>
/// <param name="Shape">For JSON, a type with the same members. Null when they are not described.</param>
internal sealed record ApiContent(string MediaType, Type? Shape = null)
{
    public static ApiContent Bytes { get; } = new("application/octet-stream");

    public static ApiContent Text { get; } = new("text/plain");

    public static ApiContent Events { get; } = new("text/event-stream");

    public static ApiContent AnyJson { get; } = new("application/json");

    public static ApiContent Json<T>() => AnyJson with { Shape = typeof(T) };
}
