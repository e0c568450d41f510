using Actors.Replication;
using Actors.Typed;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Actors.Application.Tests.PluginOptionsTests;

namespace Actors.Application.Tests;

/// <summary>A web application with two projections of the same types.</summary>
public sealed class NamedProjectionTests : IAsyncLifetime
{
    private const string Ambiguous =
        "several projections fit TypedGroup<String, Int32> (old, new): name one, as in [FromKeyedServices(\"new\")]";

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-named-").FullName;
    private WebApplication _app = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Gate]
    public async Task Each_endpoint_gets_the_projection_that_it_names()
    {
        Build();
        _app.MapGet("/old", ([FromKeyedServices("old")] TypedGroup<string, int> items) => items.QueryAsync("get"));
        _app.MapGet("/new", ([FromKeyedServices("new")] TypedGroup<string, int> items) => items.QueryAsync("get"));

        await StartAndAddToOldAsync();

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(_app.Urls.Single()) };
        Assert.Equal(("1", "0"), (await http.GetStringAsync("/old"), await http.GetStringAsync("/new")));
    }

    [Fact, Gate]
    public async Task An_endpoint_without_a_name_fails_the_start()
    {
        Build().MapGet("/", (TypedGroup<string, int> items) => items.QueryAsync("get"));

        Assert.Equal($"parameter 'items' in {GetType().FullName}: {Ambiguous}", await RefusalAsync());
    }

    [Fact, Gate]
    public async Task A_controller_without_a_name_fails_the_start()
    {
        Build(services => services.AddControllers().AddApplicationPart(GetType().Assembly)).MapControllers();

        Assert.EndsWith($"ItemsController: {Ambiguous}", await RefusalAsync());
    }

    [Fact]
    public async Task A_service_with_a_wrong_name_fails_the_start()
    {
        Build(services => services.AddScoped<Mistyped>());

        Assert.EndsWith("has the name 'newer'; with these types there are: old, new", await RefusalAsync());
    }

    [Fact, Gate]
    public async Task An_application_may_choose_by_its_own_registration()
    {
        Build(services => services.AddSingleton<ItemsController>()
            .AddSingleton(all => all.GetRequiredKeyedService<TypedGroup<string, int>>("old")));

        await StartAndAddToOldAsync();

        Assert.Equal(1, await _app.Services.GetRequiredService<ItemsController>().CountAsync());
    }

    private async Task StartAndAddToOldAsync()
    {
        await _app.StartAsync();
        var old = new TypedGroup<string, int>(_app.Services.GetRequiredService<IReplication>().Group("old"));
        await old.SubmitAsync("add", timeout: Patience);
    }

    private async Task<string> RefusalAsync() => (await Assert.ThrowsAsync<ConfigurationException>(() => _app.StartAsync())).Message;

    private WebApplication Build(Action<IServiceCollection>? add = null)
    {
        var builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--environment=Development"]);
        builder.Logging.ClearProviders();
        builder.Configuration["Actors:DataDirectory"] = _folder;
        builder.Services.AddAkka("test", akka => akka.AddHocon("akka.loglevel = OFF", HoconAddMode.Prepend));
        builder.Services.AddReplication(builder.Configuration, app =>
            app.KeepAkkasWays().AddProjection<ItemCount>("old").AddProjection<ItemCount>("new").Dashboard = false);
        add?.Invoke(builder.Services);
        return _app = builder.Build();
    }

    private sealed record Mistyped([FromKeyedServices("newer")] TypedGroup<string, int> Items);
}

public sealed class ItemsController(TypedGroup<string, int> items) : ControllerBase
{
    [HttpGet("/count")]
    public Task<int> CountAsync() => items.QueryAsync("get");
}
