using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http;

/// <summary>The body of <c>POST /v1/groups</c>.</summary>
internal sealed record NewGroup(string? Name, Dictionary<string, string>? Settings);

/// <summary>One group in <c>GET /v1/groups</c>.</summary>
internal sealed record CatalogEntry(string Name, string Protocol, bool Created, IReadOnlyDictionary<string, string> Settings);

/// <summary>The answer of <c>GET /v1/groups</c>.</summary>
internal sealed record GroupList(IReadOnlyList<CatalogEntry> Groups);

/// <summary><c>/v1/groups</c>: the groups of the cluster, and new ones.</summary>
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

    public async Task CreateAsync(HttpContext context)
    {
        _ = new Query(context);
        NewGroup? wanted;
        try
        {
            wanted = JsonSerializer.Deserialize<NewGroup>((await RequestBody.ReadAsync(context.Request, MaxBodyBytes, "the description of a group")).Span, JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            wanted = null;
        }

        if (wanted?.Name is not { } name)
            throw new ProblemException(Problem.BadParameter("body", "must be JSON such as {\"name\": \"orders\", \"settings\": {\"commit\": \"majority\"}}; all values are texts"));
        var (result, error) = await catalog.CreateAsync(name, wanted.Settings ?? []);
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
                GroupCreation.Exists => new Problem(409, "group-exists", error),
                GroupCreation.Invalid => new Problem(400, "bad-parameter", error) { Parameter = "body" },
                GroupCreation.Unavailable => new Problem(503, "unavailable", error) { RetryAfter = 1 },
                _ => new Problem(504, "no-answer", error),
            });
        }

        context.Response.StatusCode = 201;
        context.Response.Headers.Location = $"{(context.Request.PathBase + context.Request.Path).ToString().TrimEnd('/')}/{name}";
    }

    private static CatalogEntry Entry(CatalogGroup group) => new(group.Id.Value, group.Protocol, group.IsCreated, group.Settings);
}
