using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json;
using Actors.Hosting;
using Actors.Hosting.Http;
using Actors.Replication.KeyValue;
using Actors.Sample;
using Actors.Tests.NodeTests;
using Actors.Tests.StorageTests;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Actors.Tests.HttpHostingTests;

/// <summary>An application in this process, with a node on a real store. Its group <c>stock</c> has a state machine of its own.</summary>
internal sealed class WebNode : IAsyncDisposable, ILoggerProvider, ILogger
{
    /// <summary>The header with which a test logs in.</summary>
    public const string Login = "Test-User";

    private readonly TemporaryFolder _folder = new();
    private IHost? _host;

    public int Port { get; } = Ports.Free();

    public string Url => $"http://127.0.0.1:{Port}";

    /// <summary>A letter and a digit. The metrics show all nodes of the process, and those with one name overwrite each other.</summary>
    public string Name { get; init; } = "n1";

    /// <summary>The ports of all nodes for Akka.Remote.</summary>
    public int[] Cluster { get; init; } = Ports.Free(1);

    public Action<ReplicationOptions>? Replication { get; init; }

    public ConcurrentQueue<string> Lines { get; } = [];

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

    public T Service<T>() where T : notnull => _host!.Services.GetRequiredService<T>();

    public string FileOf(string name) => Path.Combine(_folder.Root, name);

    /// <summary>Starts it as an ASP.NET Core application, with the policy <c>operators</c> and JSON settings of its own.</summary>
    public async Task StartWebAsync(
        Action<WebApplication> map, Action<ReplicationApiOptions>? configure = null, Action<AkkaConfigurationBuilder>? add = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, Port);
            kestrel.Limits.MaxRequestBodySize = 100;
        });
        builder.Services.AddRouting().AddReplicationApi(configure);
        builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseUpper);
        builder.Services.AddAuthenticationCore(schemes => schemes.AddScheme<HeaderLogin>(Login, null)).AddWebEncoders();
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireUserName("ann"));
        AddNode(builder, add ?? (_ => { }));
        var app = builder.Build();
        _host = app;
        map(app);
        await app.StartAsync();
    }

    /// <summary>Starts it as a worker without a web server.</summary>
    public Task StartWorkerAsync(Action<AkkaConfigurationBuilder> add)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        AddNode(builder, add);
        return (_host = builder.Build()).StartAsync();
    }

    /// <summary>Waits until the health check below <paramref name="prefix"/> succeeds.</summary>
    public async Task ReadyAsync(string prefix)
    {
        await new Poller(TimeSpan.FromSeconds(60)).UntilAsync(
            async () => (await SendAsync($"GET {prefix}/healthz/ready")).IsSuccessStatusCode);
    }

    /// <summary>Sends a request such as <c>GET /a</c>. Its path goes out exactly as it is written.</summary>
    public async Task<HttpResponseMessage> SendAsync(string line, string? body = null, params (string Name, string Value)[] headers)
    {
        var target = new Uri(Url + line.Split(' ')[1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(HttpMethod.Parse(line.Split(' ')[0]), target);
        request.Content = body is null ? null : new StringContent(body);
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> RunAsync(params string[] arguments)
    {
        var (exitCode, output, error) = await TestTerminal.RunAsync(arguments);
        Assert.True(exitCode == 0, $"{string.Join(' ', arguments)}: {exitCode} {error}");
        return output.TrimEnd();
    }

    public Task StopAsync() => _host?.StopAsync() ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await StopAsync();
        _host?.Dispose();
        _folder.Dispose();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose()
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        => Lines.Enqueue(formatter(state, exception));

    private void AddNode(IHostApplicationBuilder builder, Action<AkkaConfigurationBuilder> add)
    {
        builder.Logging.AddProvider(this);
        builder.Services.AddAkka("shop", akka => add(akka
            .AddHocon("akka.stdout-loglevel = OFF", HoconAddMode.Prepend)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithRemoting("127.0.0.1", Cluster[Name[1] - '1'])
            .WithNodePart(options =>
            {
                (options.Cluster, options.Node, options.DataDirectory) = ("shop", Name, FileOf("data"));
                foreach (var (index, port) in Cluster.Index())
                    options.Nodes[$"{Name[0]}{index + 1}"] = $"127.0.0.1:{port}";
                options.AddGroup("default", () => new KeyValueMachine());
                options.AddGroup("stock", () => new Inventory());
                Replication?.Invoke(options);
            })));
    }

    private sealed class HeaderLogin(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory loggers, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, loggers, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Request.Headers[Login] is [{ } user]
            ? AuthenticateResult.Success(new AuthenticationTicket(new(new ClaimsIdentity([new(ClaimTypes.Name, user)], Login)), Login))
            : AuthenticateResult.NoResult());
    }
}
