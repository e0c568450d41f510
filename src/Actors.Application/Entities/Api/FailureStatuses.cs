using Actors.Persistence;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Timing;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Actors;

/// <summary>Answers a web request that has failed in a group or an entity. The answer says whether any of its calls may count.</summary>
/// <remarks>It hooks into the application's exception handler, into the page for developers, and into a handler of its own.</remarks>
internal sealed class FailureStatuses(IProblemDetailsService problems, ILogger<FailureStatuses> log)
    : IExceptionHandler, IDeveloperPageExceptionFilter, IStartupFilter
{
    private readonly RefusalLog _refusals = new(log, TimeProvider.System);

    public static void AddTo(IServiceCollection services) => services
        .AddProblemDetails()
        .AddExceptionHandler<FailureStatuses>()
        .AddSingleton<IDeveloperPageExceptionFilter, FailureStatuses>()
        .AddSingleton<IStartupFilter, FailureStatuses>();

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app => next(app.Use(WatchWritesAsync).UseExceptionHandler());

    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        // The exception handler would turn the server's own refusals into 500, such as 413 for a large body.
        if (exception is BadHttpRequestException refusal)
        {
            httpContext.Response.StatusCode = refusal.StatusCode;
            return true;
        }

        if (StatusOf(exception) is not { } status)
            return false;
        if (status is Status500InternalServerError)
            log.LogError("a request gets the status {Status}: {Reason}", status, TextOf(exception));
        else
            _refusals.Add(status, TextOf(exception));
        await AnswerAsync(httpContext, exception, status, detail: null).ConfigureAwait(false);
        return true;
    }

    // The text of the exception may have data of the application, so only a developer gets it.
    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next) =>
        StatusOf(errorContext.Exception) is { } status
            ? AnswerAsync(errorContext.HttpContext, errorContext.Exception, status, TextOf(errorContext.Exception))
            : next(errorContext);

    // Not async, which would cost each request a state machine. The server gives the next request a new execution context.
    private static Task WatchWritesAsync(HttpContext context, RequestDelegate next)
    {
        var caused = new CausedWrites();
        caused.MakeCurrent();
        context.Features.Set(caused);
        return next(context);
    }

    private static int? StatusOf(Exception failure) => failure switch
    {
        _ when failure.Has(FailureMark.InvalidEntityId) || failure.Has(FailureMark.InvalidQuery) => Status400BadRequest,
        OperationFailedException { TakenIndex: not null } => Status409Conflict,
        OperationFailedException { IsErased: true } => Status410Gone,
        OperationFailedException { Outcome: Outcome.Failed or Outcome.TokenReused or Outcome.TooLarge } or InvalidRequestIdException =>
            Status422UnprocessableEntity,
        OperationFailedException or AskTimeoutException or RequestMemoryFullException or EntityFailedException { IsTransient: true } =>
            Status503ServiceUnavailable,
        EntityFailedException or FailureReplyException => Status500InternalServerError,
        _ => null,
    };

    private static string TextOf(Exception failure) =>
        failure is FailureReplyException reply ? $"{reply.TypeName}: {reply.Message}" : failure.Message;

    private async Task AnswerAsync(HttpContext context, Exception failure, int status, string? detail)
    {
        var hasStoredNothing = failure.IsNotApplied() || failure.Has(FailureMark.InvalidQuery);
        var isNotApplied = hasStoredNothing && context.Features.Get<CausedWrites>() is { MayCount: false };
        context.Response.StatusCode = status;
        if (isNotApplied && status is Status503ServiceUnavailable)
            context.Response.Headers.RetryAfter = "1";
        var problem = new ProblemDetails { Detail = detail, Extensions = { ["write"] = isNotApplied ? "not-applied" : "unknown" } };
        if (failure is OperationFailedException { TakenIndex: { } index })
            problem.Extensions["index"] = index;
        if (failure.Has(FailureMark.InvalidQuery))
            problem.Detail = failure.Message;       // it has no value of the application
        await problems.TryWriteAsync(new() { HttpContext = context, ProblemDetails = problem }).ConfigureAwait(false);
    }
}
