using System.Net;
using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>The ports and the folder of a cluster that names none. They collide neither with another cluster nor with a test.</summary>
internal sealed class LocalDefaults(IDistributedApplicationBuilder builder)
{
    /// <summary>Aspire sets this in a test, and in an isolated run.</summary>
    private bool IsIsolated => builder.Configuration.GetValue<bool>("DcpPublisher:RandomizePorts");

    /// <summary>The first of the usual ports. Null when Aspire should choose free ones.</summary>
    public int? PortsFrom(int usual, int count)
    {
        var declared = builder.Resources.SelectMany(resource => resource.Annotations.OfType<EndpointAnnotation>())
            .Select(endpoint => endpoint.Port).ToHashSet();
        return IsIsolated || Enumerable.Range(usual, count).Any(IsTaken) ? null : usual;

        bool IsTaken(int port) => declared.Contains(port) || IsInUse(port);
    }

    /// <summary>The folder of an isolated cluster ends with the AppHost.</summary>
    public string FolderOf(string cluster)
    {
        if (!IsIsolated)
            return Path.Combine("data", cluster);
        var folder = Path.Combine(Path.GetTempPath(), $"actors-{cluster}-{Guid.NewGuid():n}");
        builder.Services.AddKeyedSingleton(folder, (_, _) => new TemporaryFolder(folder));
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            start.Services.GetRequiredKeyedService<TemporaryFolder>(folder).Create();
            return Task.CompletedTask;
        });
        return folder;
    }

    private static bool IsInUse(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return false;
        }
        catch (SocketException)
        {
            return true;
        }
    }

    private sealed class TemporaryFolder(string path) : IDisposable
    {
        public void Create() => Directory.CreateDirectory(path);

        public void Dispose()
        {
            try
            {
                Directory.Delete(path, recursive: true);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // a node has not ended yet, which must not fail the test
            }
        }
    }
}
