using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Simulator;

/// <summary>Stands in for Kestrel. Unlike the test server alone, it answers an exception with 500, and drains at a stop.</summary>
internal sealed class MemoryServer : IServer
{
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(10);

    private readonly TestServer _server;
    private int _requests;

    public MemoryServer(IServiceProvider services)
    {
        Features.Set<IServerAddressesFeature>(new ServerAddressesFeature());
        _server = new TestServer(services, Features);
    }

    public IFeatureCollection Features { get; } = new FeatureCollection();

    public bool IsListening { get; private set; }

    public async Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
        where TContext : notnull
    {
        await ((IServer)_server).StartAsync(application, cancellationToken);
        IsListening = true;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        IsListening = false;
        while (Volatile.Read(ref _requests) > 0 && !cancellationToken.IsCancellationRequested)
            await Task.Delay(DrainInterval, CancellationToken.None);
    }

    /// <summary>Returns the whole answer.</summary>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        if (!IsListening)
            throw new NodeDownException("the node does not listen");
        Interlocked.Increment(ref _requests);
        try
        {
            using var invoker = new HttpMessageInvoker(_server.CreateHandler());
            var response = await invoker.SendAsync(request, cancellation);
            await response.Content.LoadIntoBufferAsync(cancellation);
            return response;
        }
        catch (Exception e)
        {
            return new HttpResponseMessage(HttpStatusCode.InternalServerError) { Content = new StringContent(e.Message) };
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    public void Dispose() => _server.Dispose();
}
