using System.Net;
using System.Net.Sockets;

namespace Actors.Node.Up;

/// <summary>Asks a process that may still be starting.</summary>
internal static class HealthQuestion
{
    /// <summary>The status of the answer. Null when none comes.</summary>
    public static async Task<HttpStatusCode?> AskAsync(HttpClient http, string url)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(url));
            return answer.StatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
