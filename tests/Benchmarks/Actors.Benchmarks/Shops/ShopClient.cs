using Actors.Benchmarks.Load;

namespace Actors.Benchmarks.Shops;

/// <summary>The HTTP requests to the nodes of a shop. Nodes have numbers from 1.</summary>
internal sealed class ShopClient : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false })
    {
        Timeout = LoadClients.Timeout,
    };

    private sealed record CartItems(string[] Items);

    public static string UrlOf(int node) => $"http://{Network.Address(node)}:8080";

    public async Task AddAsync(int node, string cart, string item, CancellationToken cancellation) =>
        (await SendAsync(HttpMethod.Put, node, $"carts/{cart}/{item}", cancellation)).Dispose();

    /// <summary>Receives a cart without parsing it, which would take processor time from the nodes.</summary>
    public async Task ReadAsync(int node, string cart, CancellationToken cancellation) =>
        (await SendAsync(HttpMethod.Get, node, $"carts/{cart}", cancellation)).Dispose();

    public async Task<string[]> ItemsAsync(int node, string cart, CancellationToken cancellation) =>
        (await GetAsync<CartItems>(node, $"carts/{cart}", cancellation)).Items;

    public async Task<T> GetAsync<T>(int node, string path, CancellationToken cancellation)
    {
        using var response = await SendAsync(HttpMethod.Get, node, path, cancellation);
        return (await response.Content.ReadFromJsonAsync<T>(cancellation))!;
    }

    public void Dispose() => _http.Dispose();

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, int node, string path, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, $"{UrlOf(node)}/{path}");
        var response = await _http.SendAsync(request, cancellation);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw new HttpRequestException($"{method} /{path} at n{node}: {await response.Content.ReadAsStringAsync(cancellation)}");
    }
}
