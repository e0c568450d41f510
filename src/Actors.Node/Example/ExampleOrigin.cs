using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Actors.Node.Example;

/// <summary>A small site on loopback to try a delivery network with: pages, images, an mp4 and a live stream.</summary>
internal static class ExampleOrigin
{
    public const string Name = "origin";

    private const int MaxCounted = 100_000;

    /// <param name="supervised">See <see cref="SupervisedLifetime"/>.</param>
    public static WebApplication Build(int port, bool supervised)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server => server.Listen(IPAddress.Loopback, port));
        builder.Services.AddRoutingCore();
        if (supervised)
            builder.Services.AddSingleton<IHostLifetime, SupervisedLifetime>();
        var site = builder.Build();
        var (page, clip, requests) = (Read("index.html"), Read("clip.mp4"), new ConcurrentDictionary<string, int>());
        site.Use(next => context =>
        {
            if (requests.Count >= MaxCounted)
                requests.Clear();
            requests.AddOrUpdate(context.Request.Path + context.Request.QueryString, 1, (_, count) => count + 1);
            return next(context);
        });
        site.UseRouting();
        site.Serve("/", "max-age=5", _ => Results.Bytes(page, "text/html; charset=utf-8", entityTag: new($"\"{page.Length}\"")));
        site.Serve("/clip.mp4", "max-age=86400", _ => Results.Bytes(clip, "video/mp4", enableRangeProcessing: true, entityTag: new($"\"{clip.Length}\"")));
        site.Serve("/images/{hue:int}.svg", "max-age=86400", context => Results.Text(
            $"""<svg xmlns="http://www.w3.org/2000/svg" width="64" height="64"><circle cx="32" cy="32" r="30" fill="hsl({context.Request.RouteValues["hue"]} 70% 55%)"/></svg>""", "image/svg+xml"));
        site.Serve("/news/{name}", "max-age=0, s-maxage=3600, stale-if-error=86400", context =>
        {
            context.Response.Headers["Cache-Tag"] = "breaking";
            return Results.Text($"The origin wrote this at {DateTime.UtcNow:HH:mm:ss.fff}.\n");
        });
        site.Serve("/private/{name}", "max-age=3600", _ => Results.Text("This text is for viewers with a signature.\n"));
        site.Serve("/requests", "no-store", _ => Results.Json(requests));
        site.Serve("/healthz/live", "no-store", _ => Results.Text("live\n"));
        new LiveStream(Read("live.mp4")).MapTo(site);
        return site;
    }

    private static void Serve(this WebApplication site, string path, string cacheControl, Func<HttpContext, IResult> answer) => site.MapMethods(path, [HttpMethods.Get, HttpMethods.Head], context =>
    {
        context.Response.Headers.CacheControl = cacheControl;
        return answer(context).ExecuteAsync(context);
    });

    private static byte[] Read(string file)
    {
        using var stream = typeof(ExampleOrigin).Assembly.GetManifestResourceStream($"Actors.Node.Example.{file}")!;
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
