using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Shops;

/// <summary>The HTTP requests to the nodes of a shop. Nodes have numbers from 1.</summary>
internal sealed class ShopClient : IDisposable
{
    /// <summary>In place of the number of a node: a thin client, which runs in the hub.</summary>
    public const int FrontEnd = 0;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false })
    {
        Timeout = LoadClients.Timeout,
    };

    /// <summary>For requests that run a whole measurement in a node.</summary>
    private readonly HttpClient _patient = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromMinutes(3) };

    private sealed record CartItems(string[] Items);

    public static string UrlOf(int node) => $"http://{(node == FrontEnd ? Network.HubAddress : Network.Address(node))}:8080";

    public Task AddAsync(int node, string cart, string item, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Put, node, $"carts/{cart}/{item}", cancellation);

    public Task ReadAsync(int node, string cart, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Get, node, $"carts/{cart}", cancellation);

    /// <summary>Receives the answer without parsing it, which would take processor time from the nodes.</summary>
    public async Task SendAsync(HttpMethod method, int node, string path, CancellationToken cancellation) =>
        (await RequestAsync(_http, method, node, path, cancellation)).Dispose();

    public async Task<string[]> ItemsAsync(int node, string cart, CancellationToken cancellation) =>
        (await GetAsync<CartItems>(node, $"carts/{cart}", cancellation)).Items;

    public async Task<T> GetAsync<T>(int node, string path, CancellationToken cancellation)
    {
        using var response = await RequestAsync(_http, HttpMethod.Get, node, path, cancellation);
        return (await response.Content.ReadFromJsonAsync<T>(cancellation))!;
    }

    /// <summary>As <see cref="GetAsync"/>, with a time limit of minutes.</summary>
    public async Task<T> RunAsync<T>(int node, string path, CancellationToken cancellation)
    {
        using var response = await RequestAsync(_patient, HttpMethod.Get, node, path, cancellation);
        return (await response.Content.ReadFromJsonAsync<T>(cancellation))!;
    }

    public void Dispose()
    {
        _http.Dispose();
        _patient.Dispose();
    }

    private static async Task<HttpResponseMessage> RequestAsync(
        HttpClient http, HttpMethod method, int node, string path, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, $"{UrlOf(node)}/{path}");
        var response = await http.SendAsync(request, cancellation);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw new HttpRequestException($"{method} /{path} at n{node}: {await response.Content.ReadAsStringAsync(cancellation)}");
    }
}
