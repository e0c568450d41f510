using Actors.Hosting;
using Actors.Hosting.Http;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Actors.Cluster.Tests;

/// <summary>The frame of a web application that a <see cref="TemplateCluster"/> can run.</summary>
internal static class WebProgram
{
    public static WebApplication Build(string[] arguments, Action<ReplicationOptions> addGroups)
    {
        var builder = WebApplication.CreateSlimBuilder(arguments);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Microsoft.Extensions.Diagnostics", LogLevel.None)
            .AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
        builder.Services.AddHealthChecks();
        builder.Services.AddNode(actors => actors.ConfigureNode(addGroups), builder.Configuration).AddAkka("shop", (akka, services) =>
            akka.WithHostLogging(services.GetRequiredService<ILoggerFactory>()).WithReplicationApi());
        var app = builder.Build();
        app.MapHealthChecks("/healthz");
        return app;
    }
}
