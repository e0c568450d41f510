using System.IO.Hashing;
using System.Net;
using Actors.TestKit;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Simulator;

/// <summary>Passes each request to one of the nodes that listen. It answers 502 when that node ends, or when there is none.</summary>
internal sealed class LoadBalancer(IReadOnlyList<SimulatedNode> nodes, SeededRandom random) : HttpMessageHandler
{
    public static HttpClient ClientFor(IReadOnlyList<SimulatedNode> nodes, SeededRandom random) =>
        new(new LoadBalancer(nodes, random)) { BaseAddress = new Uri("http://localhost") };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (nodes.Count == 0)
            throw new InvalidOperationException("the cluster has no nodes yet: await cluster.StartAsync() first");
        var listening = nodes.Where(node => node.Process is { IsDead: false, Server.IsListening: true }).DefaultIfEmpty(nodes[0]).ToList();
        var node = listening[random.Next(listening.Count)];

        // The node learns of a cancellation as its own work.
        var aborted = new CancellationTokenSource();
        var process = node.Process;
        using var link = cancellationToken.Register(() => process?.Post(aborted.Cancel));
        try
        {
            var call = node.CallAsync(services => ServerOf(services).SendAsync(request, aborted.Token));
            var response = await call.WaitAsync(cancellationToken);
            var body = response.IsSuccessStatusCode ? await response.Content.ReadAsByteArrayAsync(cancellationToken) : [];
            var deed = $"gets the answer to {request.Method} {request.RequestUri?.AbsolutePath}";
            Machine.Current?.Observe(deed, XxHash3.HashToUInt64(body, (long)response.StatusCode));
            return response;
        }
        catch (NodeDownException e)
        {
            return new HttpResponseMessage(HttpStatusCode.BadGateway) { Content = new StringContent(e.Message) };
        }
    }

    private static MemoryServer ServerOf(IServiceProvider services) => services.GetService<IServer>() as MemoryServer
        ?? throw new InvalidOperationException("the application has no web server: use CallAsync of a node");
}
