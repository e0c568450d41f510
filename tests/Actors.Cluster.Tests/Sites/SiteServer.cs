using System.Net.NetworkInformation;

namespace Actors.Cluster.Tests;

/// <summary>A server of a site. The end of its log goes to the test's output.</summary>
internal sealed class SiteServer(IReadOnlyList<string> commandLine, Scratch folder, ITestOutputHelper output) : IDisposable
{
    private readonly LoggedProcess _process = new(commandLine, folder.File("server.log"), folder.Path);

    /// <summary>Returns when the server listens.</summary>
    public Task StartAsync(int port)
    {
        _process.Start();
        return RealCluster.UntilAsync($"a server listens at port {port}", () =>
        {
            Assert.True(_process.IsRunning, _process.Log);
            return IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port);
        });
    }

    public void Kill() => _process.Kill();

    public void Dispose()
    {
        _process.Dispose();
        output.WriteLine(string.Join('\n', _process.Log.Split('\n').TakeLast(40)));
    }
}
