using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.EntityRuntime;

/// <summary>The scope of services and the cancellation of one handler. A handler that asks for neither has no such object.</summary>
/// <param name="services">Null in a test that has given none.</param>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "It has no timer.")]
internal sealed class HandlerResources(IServiceProvider? services)
{
    private readonly CancellationTokenSource _end = new();
    private AsyncServiceScope? _scope;

    public CancellationToken Cancellation => _end.Token;

    public IServiceProvider OpenScope()
    {
        _scope ??= services?.CreateAsyncScope()
            ?? throw new InvalidOperationException("the handler needs services: set EntityTest.Services");
        return _scope.Value.ServiceProvider;
    }

    /// <summary>Never throws. The application's callbacks and services may.</summary>
    public async Task EndAsync(Action<string, Exception> log)
    {
        try
        {
            await Task.WhenAll(_end.CancelAsync(), _scope?.DisposeAsync().AsTask() ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            log("a service or a callback of the cancellation has thrown at the end of its handler", e);
        }
    }
}
