using Akka.Actor;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Http;

/// <summary>
/// The health checks: <c>/healthz/live</c> runs those of replication with the tag <c>live</c>, <c>/healthz/ready</c> those with the tag
/// <c>ready</c>. The other two are <see cref="ReplicationProbes"/>.
/// </summary>
internal sealed class Health(HealthCheckService checks)
{
    public Task LiveAsync(HttpContext context) => AnswerAsync(context, "live");

    public Task ReadyAsync(HttpContext context) => AnswerAsync(context, "ready");

    public static async Task ServingAsync(HttpContext context, ActorSystem system) =>
        await AnswerAsync(context, await ReplicationProbes.ServingAsync(system), "serving", "not-serving");

    public static async Task CanStopAsync(HttpContext context, ActorSystem system) =>
        await AnswerAsync(context, await ReplicationProbes.CanStopAsync(system), "can-stop", "needed");

    private static Task AnswerAsync(HttpContext context, HealthCheckResult result, string word, string problem)
    {
        _ = new Query(context);
        if (result.Status is HealthStatus.Unhealthy)
            throw new ProblemException(new Problem(503, problem, result.Description!) { RetryAfter = 1 });
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(word + "\n", context.RequestAborted);
    }

    private async Task AnswerAsync(HttpContext context, string tag)
    {
        // The checks of the application are left out: this answer needs no login, and shows the reasons.
        var report = await checks.CheckHealthAsync(
            check => check.Tags.Contains("replication") && check.Tags.Contains(tag), context.RequestAborted);
        var serves = report.Entries.Values.All(NewGroups.Serves);
        var reasons = report.Entries.Values.Where(entry => entry.Status is not HealthStatus.Healthy)
            .Select(entry => entry.Description ?? entry.Exception?.Message);
        var result = serves && report.Entries.Count > 0
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy(string.Join("; ", reasons));
        await AnswerAsync(context, result, tag, $"not-{tag}");
    }
}
