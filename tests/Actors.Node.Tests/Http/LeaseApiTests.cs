using Actors.Hosting.Http;
using Actors.Tests.NodeTests;

namespace Actors.Tests.HttpHostingTests;

/// <summary>Leases in an application that has no settings for them.</summary>
public sealed class LeaseApiTests
{
    [Fact, Gate]
    public async Task A_lease_has_one_owner_until_it_is_released_or_its_time_is_over()
    {
        await using var node = new WebNode();
        await node.StartWorkerAsync(akka => akka.WithReplicationApi(node.Port));
        await node.ReadyAsync("");
        Assert.Equal("lease 'job' is free", await RunAsync("show job", 1));

        var first = await RunAsync("acquire job --ttl 600 --owner ann", 0);
        Assert.Equal("lease 'job' is held by 'ann'", await RunAsync("acquire job --ttl 0.1 --wait 0.2 --owner ann", 1));
        await RunAsync($"renew job {first}", 0);
        await RunAsync($"release job {first}", 0);

        var second = await RunAsync("acquire job --ttl 0.2", 0);
        var third = await RunAsync("acquire job --wait 30 --owner bob", 0);
        await RunAsync($"renew job {second}", 1);
        await RunAsync($"release job {second}", 0);
        Assert.StartsWith($"{third}\tbob\t", await RunAsync("show job", 0));

        const string Repeated = "POST /v1/groups/leases/leases/other?ttl-ms=60000";
        Assert.Equal(await TokenAsync(), await TokenAsync());
        await (await node.SendAsync(Repeated)).ProblemAsync(409, "lease-held");

        async Task<long> TokenAsync() =>
            (await (await node.SendAsync(Repeated, null, ("Idempotency-Key", "1"))).JsonAsync()).GetProperty("fencingToken").GetInt64();

        async Task<string> RunAsync(string line, int exitCode)
        {
            var (code, output, error) = await TestTerminal.RunAsync(["lease", .. line.Split(' '), "--at", node.Url]);
            Assert.True(code == exitCode, $"{line}: {code} {output}{error}");
            return (output + error).Trim();
        }
    }
}
