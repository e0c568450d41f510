using Microsoft.AspNetCore.Http.Features;

namespace Actors.Edge.Simulation;

/// <summary>Sends a viewer's request to an edge, and runs the callbacks of the response as a real server does.</summary>
internal static class SimViewer
{
    public static async Task<string> ReadAsync(SimHost host, HttpRequestMessage request)
    {
        using var response = await SimLinks.ServeAsync(request, async context =>
        {
            var started = new StartedResponse();
            context.Features.Set<IHttpResponseFeature>(started);
            await host.Edge!.ServeViewerAsync(context);
            await started.RunCallbacksAsync();
        });
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>A write removes copies when its response starts.</summary>
    private sealed class StartedResponse : HttpResponseFeature
    {
        private readonly Stack<(Func<object, Task> Callback, object State)> _callbacks = [];

        public override void OnStarting(Func<object, Task> callback, object state) => _callbacks.Push((callback, state));

        public async Task RunCallbacksAsync()
        {
            foreach (var (callback, state) in _callbacks)
                await callback(state);
        }
    }
}
