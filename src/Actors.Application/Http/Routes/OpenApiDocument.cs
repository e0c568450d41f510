using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Actors.Hosting.Http;

/// <summary><c>GET /v1/openapi.json</c>: the route table as OpenAPI 3.0, the version that most generators read.</summary>
internal sealed class OpenApiDocument
{
    public const string Path = "/v1/openapi.json";

    private readonly JsonObject _schemas = [];

    private OpenApiDocument()
    {
    }

    public static Task GetAsync(ApiRequest api)
    {
        _ = new Query(api.Context);
        var request = api.Context.Request;
        var own = (request.PathBase + request.Path).ToString().TrimEnd('/');
        var server = $"{request.Scheme}://{request.Host}{own[..^Path.Length]}";
        return api.Context.AnswerAsync(new OpenApiDocument().Describe(api.Get<RouteTable>().Routes, server));
    }

    private static JsonObject Object(IEnumerable<(string Name, JsonNode? Value)> members) =>
        new(members.Where(member => member.Value is not null).Select(member => KeyValuePair.Create(member.Name, member.Value)));

    private static JsonObject Typed(string type, string? format = null) => Object([("type", type), ("format", format)]);

    private static JsonObject Parameter(string name, string place, bool isRequired, string type) => Object(
    [
        ("name", name), ("in", place), ("required", isRequired), ("schema", Typed(type, type == "integer" ? "int64" : null)),
    ]);

    private static JsonArray Parameters(ApiRoute route) =>
    [
        .. RoutePatternFactory.Parse(route.Path).Parameters.Select(each => Parameter(each.Name, "path", isRequired: true, "string")),
        .. route.Parameters.Select(each => Parameter(each.Name, each.IsHeader ? "header" : "query", each.IsRequired, each.Type)),
    ];

    private JsonObject Describe(IReadOnlyList<ApiRoute> routes, string server) => new()
    {
        ["openapi"] = "3.0.3",
        ["info"] = new JsonObject { ["title"] = "Actors", ["version"] = "1" },
        ["servers"] = new JsonArray(new JsonObject { ["url"] = server }),
        ["security"] = new JsonArray(new JsonObject { ["token"] = new JsonArray() }, new JsonObject()),
        ["paths"] = Object(routes.GroupBy(route => route.Path).Select(path => (path.Key, (JsonNode?)Object(path.Select(Operation))))),
        ["components"] = new JsonObject
        {
            ["schemas"] = _schemas,
            ["securitySchemes"] = new JsonObject { ["token"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" } },
        },
    };

    private (string Method, JsonNode? Operation) Operation(ApiRoute route) => (route.Method.ToLowerInvariant(), Object(
    [
        ("operationId", route.Name),
        ("summary", route.Summary),
        ("description", route.Right >= Right.Read ? $"A token needs the right to {Token.Word(route.Right)}." : null),
        ("security", route.Right is Right.None ? new JsonArray() : null),
        ("parameters", Parameters(route)),
        ("requestBody", route.Body is null ? null : new JsonObject { ["content"] = Content(route.Body) }),
        ("responses", Object(
        [
            .. route.Answers.Select(answer => ($"{answer.Status}", Response("Success.", answer.Content))),
            ("default", Response("A problem document (RFC 9457).", new ApiContent("application/problem+json", typeof(ProblemDocument)))),
        ])),
    ]));

    private JsonObject Response(string description, ApiContent? content) =>
        Object([("description", description), ("content", content is null ? null : Content(content))]);

    private JsonObject Content(ApiContent content) => new()
    {
        [content.MediaType] = new JsonObject
        {
            ["schema"] = content.Shape is { } shape ? Schema(shape)
                : content == ApiContent.AnyJson ? Typed("object")
                : Typed("string", content == ApiContent.Text ? null : "binary"),
        },
    };

    private JsonObject Schema(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        var info = JsonAnswer.Options.GetTypeInfo(type);
        switch (info.Kind)
        {
            case JsonTypeInfoKind.Enumerable:
                return new JsonObject { ["type"] = "array", ["items"] = Schema(info.ElementType!) };
            case JsonTypeInfoKind.Dictionary:
                return new JsonObject { ["type"] = "object", ["additionalProperties"] = Schema(info.ElementType!) };
            case JsonTypeInfoKind.Object:
                if (_schemas.TryAdd(type.Name, null))       // a type may contain itself
                    _schemas[type.Name] = new JsonObject { ["type"] = "object", ["properties"] = Object(info.Properties.Select(Property)) };
                return new JsonObject { ["$ref"] = $"#/components/schemas/{type.Name}" };
            default:
                return Type.GetTypeCode(type) switch
                {
                    TypeCode.Boolean => Typed("boolean"),
                    TypeCode.Int32 => Typed("integer", "int32"),
                    TypeCode.Int64 => Typed("integer", "int64"),
                    TypeCode.Double => Typed("number", "double"),
                    TypeCode.String => Typed("string"),
                    _ when type == typeof(byte[]) => Typed("string", "byte"),
                    _ when type == typeof(DateTimeOffset) => Typed("string", "date-time"),
                    _ => [],        // any JSON
                };
        }
    }

    private (string Name, JsonNode? Schema) Property(JsonPropertyInfo property)
    {
        var schema = Schema(property.PropertyType);
        if (!property.IsGetNullable)
            return (property.Name, schema);
        schema = schema.ContainsKey("$ref") ? new JsonObject { ["allOf"] = new JsonArray(schema) } : schema;
        schema["nullable"] = true;
        return (property.Name, schema);
    }

    /// <summary>The form of what <see cref="Problem.WriteAsync"/> writes.</summary>
    private sealed record ProblemDocument(
        string Type, string Title, int Status, string Detail,
        string? Parameter, string? PresentValue, byte[]? PresentValueBase64, string? Write);
}
