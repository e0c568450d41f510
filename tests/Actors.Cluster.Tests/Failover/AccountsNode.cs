using System.Text.Json;

namespace Actors.Cluster.Tests.Failover;

/// <summary>A process of <see cref="AccountsProgram"/> in a network namespace. The test reaches it also while it is cut off.</summary>
internal sealed class AccountsNode(int number, string networkNamespace, string folder, string settings) : IDisposable
{
    public const int ApiPort = 8081;

    public int Number => number;

    public LoggedProcess Process { get; } = new(
        ["ip", "netns", "exec", networkNamespace, .. Program.CommandLine, "accounts", $"n{number}.conf"],
        Path.Combine(folder, $"n{number}.log"),
        folder);

    public HttpNode Http { get; } = new(AccountsProgram.Url, networkNamespace);

    /// <summary>A client node has none.</summary>
    public HttpNode Api { get; } = new($"http://127.0.0.1:{ApiPort}", networkNamespace);

    /// <summary>Whether the next start turns <c>FastFailover</c> on.</summary>
    public bool HasFastFailover { get; set; }

    /// <summary>Whether a load balancer would send it requests.</summary>
    public bool IsInService { get; set; }

    public void Start()
    {
        IsInService = false;
        var variant = $"test {{ number = {number}, fast-failover = {(HasFastFailover ? "on" : "off")} }}";
        File.WriteAllLines(Path.Combine(folder, $"{this}.conf"), [settings, variant]);
        Process.Start();
    }

    public void Kill()
    {
        IsInService = false;
        Process.Kill();
    }

    /// <summary>Null when it does not answer.</summary>
    public async Task<MemberState?> StateAsync()
    {
        var answer = await Http.SendAsync(HttpMethod.Get, "/state");
        return answer.Status == 200 ? JsonSerializer.Deserialize<MemberState>(answer.Body, JsonSerializerOptions.Web) : null;
    }

    public async Task PostAsync(string path) => Assert.Equal(200, (await Http.SendAsync(HttpMethod.Post, path)).Status);

    public void Dispose()
    {
        Process.Dispose();
        Http.Dispose();
        Api.Dispose();
    }

    public override string ToString() => $"n{number}";
}
