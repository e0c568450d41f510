using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors;

/// <summary>Ends the listeners of web requests when the host stops, because the web server waits for its requests.</summary>
/// <remarks>Other listeners continue, such as that of a cache which the last requests still read.</remarks>
internal sealed class WebServerStop(IHttpContextAccessor requests, IHostApplicationLifetime? lifetime = null)
{
    /// <summary>A request that only waits for one message, such as an answer, may still get it.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    public static void AddTo(IServiceCollection services) => services.AddHttpContextAccessor().AddSingleton<WebServerStop>();

    /// <summary>Cancels the listener at the stop, if the caller belongs to a request that is still open then.</summary>
    /// <remarks>The callback runs in the caller's execution context. The accessor has no request there once that has ended.</remarks>
    public CancellationTokenRegistration Register(CancellationTokenSource listener)
    {
        if (lifetime is null || requests.HttpContext is null)
            return default;
        return lifetime.ApplicationStopping.Register(() =>
        {
            if (requests.HttpContext is not null)
                listener.CancelAfter(Grace);
        });
    }
}
