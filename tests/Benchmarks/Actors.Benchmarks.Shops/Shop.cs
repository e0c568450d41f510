using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

/// <summary>One node of a system that has carts.</summary>
internal interface IShop<TItems>
{
    Task<TItems> AddAsync(string cart, string item, CancellationToken stop);

    Task<TItems> GetAsync(string cart, CancellationToken stop);

    Task<ShopStatus> StatusAsync();

    /// <summary>Starts carts whose ids have this prefix, and returns one for each shard of this node.</summary>
    Task<string[]> LocalCartsAsync(string prefix);
}

/// <summary>The web server, which is the same for all systems.</summary>
internal static class Shop
{
    public const int ClusterPort = 4051;

    public static WebApplicationBuilder CreateBuilder(string[] args)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.fff ";
        });
        return builder;
    }

    public static string Setting(this WebApplicationBuilder builder, string name) =>
        builder.Configuration[name] ?? throw new InvalidOperationException($"--{name} is missing: the benchmark 'application' sets it");

    public static string? VersionOf(Type type) => FileVersionInfo.GetVersionInfo(type.Assembly.Location).ProductVersion?.Split('+', ' ')[0];

    public static void Run<TItems>(WebApplicationBuilder builder, Action<WebApplication>? more = null)
    {
        var app = builder.Build();
        app.Use(AnswerErrorsAsync);
        app.MapPut("/carts/{id}/{item}", (string id, string item, IShop<TItems> shop, CancellationToken stop) =>
            shop.AddAsync(id, item, stop));
        app.MapGet("/carts/{id}", (string id, IShop<TItems> shop, CancellationToken stop) => shop.GetAsync(id, stop));
        app.MapGet("/status", (IShop<TItems> shop) => shop.StatusAsync());
        app.MapGet("/local/{prefix}", (string prefix, IShop<TItems> shop) => shop.LocalCartsAsync(prefix));
        more?.Invoke(app);
        app.Run();
    }

    // A slow failover fails thousands of requests. Logging their stack traces would slow it further.
    private static async Task AnswerErrorsAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Exception error) when (!context.Response.HasStarted)
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            await context.Response.WriteAsync(error.Message);
        }
    }
}
