using System.Text;
using Actors.HttpCache;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.Edge.Hosting;

/// <summary>A server that does nothing but caching.</summary>
internal static class CacheServer
{
    /// <summary>While any level of this log is on, the server makes an activity and a scope for each request.</summary>
    public const string RequestLog = "Microsoft.AspNetCore.Hosting.Diagnostics";

    /// <summary>The builder reads nothing from the environment, and no appsettings.json in the current folder.</summary>
    public static WebApplicationBuilder CreateBuilder(HttpCacheOptions cache, Action<KestrelServerOptions> listen)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server =>
        {
            server.AddServerHeader = false;
            server.RequestHeaderEncodingSelector = _ => Encoding.Latin1; // any bytes, unchanged
            listen(server);
        }).UseSockets(sockets =>
        {
            // No thread is woken for what can be answered at once. Nothing in a cache blocks the thread that waits for the sockets.
            sockets.UnsafePreferInlineScheduling = true;
            sockets.IOQueueCount = 0;
            sockets.WaitForDataBeforeAllocatingBuffer = false; // a system call less for each request, for 4 KiB for each connection
        });
        builder.Services.AddHttpCache(cache);
        return builder;
    }
}
