using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace Actors.Cluster.Tests;

/// <summary>Release 0.4.0 cannot limit a certificate, so it must refuse one that is for calls only.</summary>
[Collection(nameof(MostlyWaiting))]
public sealed class ReleasedCertificateTests(ITestOutputHelper output) : IDisposable
{
    private readonly Scratch _scratch = new();

    [LongTheory]
    [InlineData("--days=99", "is not in this node's list")]
    [InlineData("--authority", "needs the usages")]
    public async Task Released_nodes_refuse_a_certificate_for_calls_and_their_own_work_through_an_upgrade(string option, string reason)
    {
        var (released, certs) = (await ReleasedCommit.BuildAsync(ReleasedCommit.Sixth), _scratch.File("certs"));
        await NodeProgram.RunAsync([.. released.CommandLine, "certs", "new", certs, option], _scratch.Path).SucceedsAsync();
        await NodeProgram.RunAsync(_scratch.Path, "certs", "new", certs, "--calls-only", "web").SucceedsAsync();
        await RealCluster.WithAsync(output, certs: certs, build: released, test: async cluster =>
        {
            await ConnectAsync(cluster.RemotingPortOf(0), Path.Combine(certs, "web"));

            await cluster["n1"].LoggedAsync($"OU=actors-calls-only {reason}");
            foreach (var node in cluster.Nodes)
            {
                node.Kill();
                node.Start(NodeBuild.Current);
                await cluster.WholeAsync();
            }
        });
    }

    public void Dispose() => _scratch.Dispose();

    /// <summary>Shows the certificate of a thin client, and requires the end of the connection.</summary>
    private static async Task ConnectAsync(int port, string folder)
    {
        var pem = File.ReadAllText(Path.Combine(folder, "client.pem")).Replace("CALLS ONLY ", "", StringComparison.Ordinal);
        using var own = X509Certificate2.CreateFromPem(pem, File.ReadAllText(Path.Combine(folder, "client.key")));
        using var client = new TcpClient("127.0.0.1", port);
        await using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, node, _, _) => node?.Subject == "CN=n1");
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                ClientCertificateContext = SslStreamCertificateContext.Create(own, additionalCertificates: null, offline: true),
            });
            await tls.ReadExactlyAsync(new byte[1]);
        });
    }
}
