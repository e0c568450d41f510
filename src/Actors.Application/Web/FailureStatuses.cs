using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors;

/// <summary>Answers a web request that has failed in a group or an entity. The status says whether a repetition can help.</summary>
/// <remarks>It hooks into the application's exception handler, into the page for developers, and into a handler of its own.</remarks>
internal sealed class FailureStatuses(IProblemDetailsService problems, ILogger<FailureStatuses> log)
    : IExceptionHandler, IDeveloperPageExceptionFilter, IStartupFilter
{
    public static void AddTo(IServiceCollection services) => services
        .AddProblemDetails()
        .AddExceptionHandler<FailureStatuses>()
        .AddSingleton<IDeveloperPageExceptionFilter, FailureStatuses>()
        .AddSingleton<IStartupFilter, FailureStatuses>();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.UseExceptionHandler());

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (StatusOf(exception) is not { } status)
            return false;
        log.LogWarning("a request gets the status {Status}: {Reason}", status, exception.Message);
        await AnswerAsync(httpContext, status, detail: null).ConfigureAwait(false);
        return true;
    }

    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next) =>
        StatusOf(errorContext.Exception) is { } status
            ? AnswerAsync(errorContext.HttpContext, status, errorContext.Exception.Message)
            : next(errorContext);

    private static int? StatusOf(Exception failure) => failure switch
    {
        OperationFailedException { Outcome: Outcome.Failed or Outcome.TokenReused or Outcome.TooLarge } or InvalidRequestIdException =>
            StatusCodes.Status422UnprocessableEntity,
        OperationFailedException or AskTimeoutException or RequestMemoryFullException => StatusCodes.Status503ServiceUnavailable,
        _ => null,
    };

    // The text of the exception may have data of the application, so only a developer gets it.
    private async Task AnswerAsync(HttpContext context, int status, string? detail)
    {
        context.Response.StatusCode = status;
        await problems.TryWriteAsync(new() { HttpContext = context, ProblemDetails = { Detail = detail } }).ConfigureAwait(false);
    }
}
