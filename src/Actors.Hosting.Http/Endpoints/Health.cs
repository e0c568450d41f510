using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Hosting.Http;

/// <summary>
/// The health checks: <c>/healthz/live</c> runs those of replication with the tag <c>live</c>, <c>/healthz/ready</c> those with the tag
/// <c>ready</c>.
/// </summary>
internal sealed class Health(HealthCheckService checks)
{
    public Task LiveAsync(HttpContext context) => AnswerAsync(context, "live");

    public Task ReadyAsync(HttpContext context) => AnswerAsync(context, "ready");

    private async Task AnswerAsync(HttpContext context, string tag)
    {
        _ = new Query(context);
        // The checks of the application are left out: this answer needs no login, and shows the reasons.
        var report = await checks.CheckHealthAsync(
            check => check.Tags.Contains("replication") && check.Tags.Contains(tag), context.RequestAborted);
        var serves = report.Entries.Values.All(entry => entry.Status is HealthStatus.Healthy || entry.Data.ContainsKey(NewGroups.OnlyNew));
        if (!serves || report.Entries.Count == 0)
        {
            var reasons = report.Entries.Values.Where(entry => entry.Status is not HealthStatus.Healthy).Select(entry => entry.Description ?? entry.Exception?.Message);
            throw new ProblemException(new Problem(503, $"not-{tag}", string.Join("; ", reasons)) { RetryAfter = 1 });
        }

        context.Response.ContentType = "text/plain";
        await context.Response.WriteAsync(tag + "\n", context.RequestAborted);
    }
}
