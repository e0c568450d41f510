using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>POST /v1/groups</c> and <c>POST /v1/keyspaces</c>.</summary>
internal sealed record NewGroup(string? Name, Dictionary<string, string>? Settings);

/// <summary>One group in <c>GET /v1/groups</c>.</summary>
internal sealed record CatalogEntry(string Name, string Protocol, bool Created, IReadOnlyDictionary<string, string> Settings);

/// <summary>The answer of <c>GET /v1/groups</c>.</summary>
internal sealed record GroupList(IReadOnlyList<CatalogEntry> Groups);

/// <summary>One keyspace in <c>GET /v1/keyspaces</c>.</summary>
internal sealed record KeyspaceEntry(string Name, bool Created, IReadOnlyDictionary<string, string> Settings);

/// <summary>The answer of <c>GET /v1/keyspaces</c>.</summary>
internal sealed record KeyspaceList(IReadOnlyList<KeyspaceEntry> Keyspaces);

/// <summary><c>/v1/groups</c> and <c>/v1/keyspaces</c>: those of the cluster, and new ones.</summary>
internal sealed class GroupsEndpoint(IGroupCatalog catalog)
{
    private const int MaxBodyBytes = 32_768;

    public Task ListAsync(HttpContext context)
    {
        _ = new Query(context);
        return context.AnswerAsync(new GroupList([.. catalog.Groups.Select(Entry)]));
    }

    public static Task ShowAsync(HttpContext context, CatalogGroup group)
    {
        _ = new Query(context);
        return context.AnswerAsync(Entry(group));
    }

    public Task ListKeyspacesAsync(HttpContext context)
    {
        _ = new Query(context);
        return context.AnswerAsync(new KeyspaceList([.. catalog.Keyspaces.Select(Entry)]));
    }

    public Task ShowKeyspaceAsync(HttpContext context, string name)
    {
        _ = new Query(context);
        return context.AnswerAsync(Entry(catalog.Keyspaces.FirstOrDefault(keyspace => keyspace.Name == name)
            ?? throw new ProblemException(new Problem(404, "keyspace-not-found", $"there is no keyspace '{name}'"))));
    }

    public async Task CreateAsync(HttpContext context, bool isKeyspace = false)
    {
        _ = new Query(context);
        var body = await RequestBody.ReadAsync(context.Request, MaxBodyBytes, "the description of a group");
        var wanted = RequestBody.TryParse<NewGroup>(body);
        if (wanted?.Name is not { } name)
            throw new ProblemException(Problem.BadParameter("body", "must be JSON such as {\"name\": \"orders\", \"settings\": {\"commit\": \"majority\"}}; all values are texts"));
        var settings = wanted.Settings ?? [];
        var (result, error) = await (isKeyspace ? catalog.TryCreateKeyspaceAsync(name, settings) : catalog.TryCreateAsync(name, settings));
        if (result is GroupCreation.Waiting)
        {
            context.Response.StatusCode = 202;
            await context.AnswerAsync(new { detail = error });
            return;
        }

        if (result is not GroupCreation.Created)
        {
            throw new ProblemException(result switch
            {
                GroupCreation.Exists => new Problem(409, isKeyspace ? "keyspace-exists" : "group-exists", error),
                GroupCreation.Invalid => new Problem(400, "bad-parameter", error) { Parameter = "body" },
                GroupCreation.Unavailable => new Problem(503, "unavailable", error) { RetryAfter = 1 },
                _ => new Problem(504, "no-answer", error),
            });
        }

        context.Response.StatusCode = 201;
        context.Response.Headers.Location = $"{(context.Request.PathBase + context.Request.Path).ToString().TrimEnd('/')}/{name}";
    }

    private static KeyspaceEntry Entry(CatalogKeyspace keyspace) => new(keyspace.Name, keyspace.IsCreated, keyspace.Settings);

    private static CatalogEntry Entry(CatalogGroup group) => new(group.Id.Value, group.Protocol, group.IsCreated, group.Settings);
}
