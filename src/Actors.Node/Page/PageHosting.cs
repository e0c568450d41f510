using Actors.Node.Commands;
using Actors.Node.Recording;
using Actors.Node.Trials;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Node.Page;

/// <summary>The page that shows the cluster in a browser, and the requests that only it needs.</summary>
internal static class PageHosting
{
    public static void AddPage(this WebApplicationBuilder builder, NodeInfo node)
    {
        var services = builder.Services;
        services.AddSingleton(_ => new Recorder(node.Name, SampleFile.PathIn(node.DataDirectory), TimeProvider.System));
        services.AddSingleton(_ => new NodeLinks(ClientIdentity.Load(node.TlsFolder, "")));
        services.AddSingleton<RecordingEndpoint>();
        services.AddSingleton<FaultSwitch>();
        services.AddSingleton<UpCluster>();
        services.AddSingleton<ClusterWatch>();
        services.AddSingleton<LiveEndpoint>();
        services.AddSingleton<PageFiles>();
    }

    /// <param name="app">The application.</param>
    /// <param name="mapRead">Maps <c>GET</c> and <c>HEAD</c> of a path.</param>
    public static void MapPage(this WebApplication app, Action<string, RequestDelegate> mapRead)
    {
        mapRead("/", context => Of<PageFiles>(context).GetAsync(context));
        mapRead("/page/{file}", context => Of<PageFiles>(context).GetAsync(context));
        mapRead("/v1/live", context => Of<LiveEndpoint>(context).GetAsync(context));
        mapRead("/v1/recording", context => Of<RecordingEndpoint>(context).GetAsync(context));
        app.MapPost("/v1/up/nodes/{node}", context => Of<UpCluster>(context).PostAsync(context));
        app.MapPut("/v1/up/writer", context => Of<UpCluster>(context).StartWriterAsync(context));
        app.MapDelete("/v1/up/writer", context => Of<UpCluster>(context).StopWriterAsync(context));
    }

    // On the first request: the actor system must run by then.
    private static T Of<T>(HttpContext context) where T : notnull => context.RequestServices.GetRequiredService<T>();
}
