using OpenTelemetry;
using OpenTelemetry.Trace;

namespace Actors.Prices;

/// <summary>A node, or with <c>--FrontEnd true</c> a thin client. Both serve the same routes.</summary>
public static class PriceShop
{
    public static void Main(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        AddServices(builder);
        var app = builder.Build();
        app.MapPost("/prices/{id}/{cents}", (string id, long cents, Entities<IProduct> all) => all[id].Ask(new RaisePrice(cents)));
        app.MapGet("/prices/{id}", (string id, Entities<IProduct> all, CoherentCache cache) =>
            cache.GetOrCreateAsync(id, () => all[id].Ask(new GetPrice())));

        // Aspire sets this variable.
        using var traces = builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is null
            ? null
            : Sdk.CreateTracerProviderBuilder().AddAspNetCoreInstrumentation().AddSource("Actors").AddOtlpExporter().Build();
        app.Run();
    }

    public static void AddServices(WebApplicationBuilder builder)
    {
        if (builder.Configuration.GetValue<bool>("FrontEnd"))
        {
            builder.AddActorsClient("prices", front => front.AddTopic<Invalidated>("cache"));
        }
        else
        {
            builder.AddActors("prices", node =>
                node.AddEntity<Product>("products").AddEffectHandler<Invalidations>("products").AddTopic<Invalidated>("cache"));
        }

        builder.Services.AddHybridCache();
        builder.Services.AddSingleton<CoherentCache>().AddHostedService(services => services.GetRequiredService<CoherentCache>());
    }
}
