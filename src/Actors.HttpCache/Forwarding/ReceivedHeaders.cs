using System.Buffers;
using System.Net.Http.Headers;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Actors.HttpCache.Forwarding;

/// <summary>Reads the headers of another server's response.</summary>
internal static class ReceivedHeaders
{
    private static readonly SearchValues<char> Controls = SearchValues.Create(
        [.. Enumerable.Range(0, 128).Select(code => (char)code).Where(character => char.IsControl(character) && character != '\t')]);

    /// <exception cref="HttpRequestException">A header could not be sent to a client.</exception>
    public static IHeaderDictionary Of(HttpResponseMessage response)
    {
        var (general, ofContent) = (response.Headers.NonValidated, response.Content.Headers.NonValidated);
        var headers = new HeaderDictionary(general.Count + ofContent.Count + 1);
        Copy(general, headers);
        Copy(ofContent, headers);
        if (headers["Content-Length"].Count > 1)
            throw new HttpRequestException("The origin's response has more than one length.");
        if (headers.ContainsKey("Transfer-Encoding") || (int)response.StatusCode is 204 or 205)
            headers.Remove("Content-Length");
        headers.Remove("Alt-Svc");      // it names ports of the origin
        return headers;
    }

    private static void Copy(HttpHeadersNonValidated from, HeaderDictionary to)
    {
        foreach (var (name, values) in from)
        {
            StringValues lines = values.Count == 1 ? values.ToString() : values.ToArray();
            foreach (var line in lines)
            {
                if (line.AsSpan().ContainsAny(Controls))
                    throw new HttpRequestException($"The origin's header {name} has a control character.");
            }

            to[name] = lines;
        }
    }
}
