using Akka.Actor;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Hosting.Http;

/// <summary><c>GET /v1/application</c>: the processes, and Akka's members with their leases, evictions and shard regions.</summary>
/// <remarks>It is no part of the status, because programs poll the status, and this asks each shard. It needs no quorum.</remarks>
internal sealed class ApplicationEndpoint(IServiceProvider services)
{
    public async Task GetAsync(HttpContext context)
    {
        _ = new Query(context);
        await context.AnswerAsync(await CollectAsync(silent: []));
    }

    /// <summary>Empty in a server without a node.</summary>
    /// <inheritdoc cref="MemberSurvey.CollectAsync" path="/param"/>
    public Task<ApplicationDocument> CollectAsync(IReadOnlyCollection<string> silent) => services.GetService<ActorSystem>() is null
        ? Task.FromResult(ApplicationDocument.Empty)
        : services.GetRequiredService<MemberSurvey>().CollectAsync(silent);
}
