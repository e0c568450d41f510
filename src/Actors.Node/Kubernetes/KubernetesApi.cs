using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Actors.Hosting;
using Actors.Node.Commands;

namespace Actors.Node.Kubernetes;

/// <summary>The API server of Kubernetes, as a pod reaches it with its service account.</summary>
/// <remarks>Each call throws a <see cref="CommandException"/> when the server refuses it or does not answer.</remarks>
/// <param name="account">The folder with the files <c>token</c> and <c>namespace</c>.</param>
internal sealed class KubernetesApi(HttpClient http, string account) : IDisposable
{
    private const string AccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(15);

    public string Namespace { get; } = File.ReadAllText(Path.Combine(account, "namespace")).Trim();

    public static KubernetesApi OfThisPod()
    {
        var host = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST");
        if (host is null || !int.TryParse(Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_PORT"), out var port))
            throw new CommandException(ExitCode.Usage, "this command runs only in a pod of the Helm chart: use 'helm upgrade'");
        var trust = CertificateTrust.Offline();
        trust.CustomTrustStore.ImportFromPemFile(Path.Combine(AccountFolder, "ca.crt"));
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = trust;
        var http = new HttpClient(handler) { BaseAddress = new Uri($"https://{new NodeAddress(host, port)}"), Timeout = Limit };
        return new KubernetesApi(http, AccountFolder);
    }

    /// <summary>The path of a core resource in this pod's namespace, such as <c>pods/shop-0</c>.</summary>
    public string Core(string resource) => $"/api/v1/namespaces/{Namespace}/{resource}";

    public string StatefulSet(string name) => $"/apis/apps/v1/namespaces/{Namespace}/statefulsets/{name}";

    public async Task<JsonNode> GetAsync(string path) =>
        await FindAsync(path) ?? throw new CommandException(ExitCode.Unavailable, $"Kubernetes has no {path}");

    /// <summary>Null when the object does not exist.</summary>
    public Task<JsonNode?> FindAsync(string path) => SendAsync(HttpMethod.Get, path, content: null, mayBeMissing: true);

    public async Task<IEnumerable<JsonNode>> ListAsync(string resource, string label) =>
        (await GetAsync($"{Core(resource)}?labelSelector={Uri.EscapeDataString(label)}"))["items"]!.AsArray().OfType<JsonNode>();

    public async Task<JsonNode> CreateAsync(string resource, object body) =>
        (await SendAsync(HttpMethod.Post, Core(resource), JsonContent.Create(body), mayBeMissing: false))!;

    /// <summary>Merges <paramref name="changes"/> into the object. With a <c>resourceVersion</c>, it fails after another change.</summary>
    public async Task<JsonNode> PatchAsync(string path, object changes)
    {
        var content = JsonContent.Create(changes, new MediaTypeHeaderValue("application/merge-patch+json"));
        return (await SendAsync(HttpMethod.Patch, path, content, mayBeMissing: false))!;
    }

    /// <summary>Deletes this very object, and not a later one with its name.</summary>
    public Task DeleteAsync(string path, string uid) =>
        SendAsync(HttpMethod.Delete, path, JsonContent.Create(new { preconditions = new { uid } }), mayBeMissing: true);

    public void Dispose() => http.Dispose();

    private async Task<JsonNode?> SendAsync(HttpMethod method, string path, HttpContent? content, bool mayBeMissing)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        var token = await File.ReadAllTextAsync(Path.Combine(account, "token"));       // the kubelet renews it
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token.Trim());
        try
        {
            using var response = await http.SendAsync(request);
            var answer = await Answer.OfAsync(response);
            if (answer.Status is HttpStatusCode.NotFound && mayBeMissing)
                return null;
            return answer.IsOk
                ? JsonNode.Parse(answer.Body)
                : throw new CommandException(ExitCode.Unavailable, $"Kubernetes answers {(int)answer.Status}: {answer.Member("message")}");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            throw new CommandException(ExitCode.Unavailable, $"Kubernetes does not answer: {e.Message}");
        }
    }
}
