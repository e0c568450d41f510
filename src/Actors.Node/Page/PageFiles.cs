using System.Collections.Frozen;
using System.Reflection;
using Actors.Node.Trials;
using Microsoft.AspNetCore.Http;

namespace Actors.Node.Page;

/// <summary><c>GET /</c> and <c>GET /page/{file}</c>: the page that shows the cluster. Its files are part of the program and contain no data, so they need no token.</summary>
internal sealed class PageFiles(NodeInfo self)
{
    private const string Folder = "Actors.Node.Page.";

    private static readonly FrozenDictionary<string, byte[]> Files = Assembly.GetExecutingAssembly().GetManifestResourceNames()
        .Where(name => name.StartsWith(Folder, StringComparison.Ordinal)).ToFrozenDictionary(name => name[Folder.Length..], Read);

    public static bool IsOwn(PathString path) => path == "/" || path.StartsWithSegments("/page");

    public Task GetAsync(HttpContext context)
    {
        var name = (string?)context.Request.RouteValues["file"] ?? "index.html";
        if (!Files.TryGetValue(name, out var content))
        {
            context.Response.StatusCode = 404;
            return Task.CompletedTask;
        }

        // The page continues with another node of 'actors up' when its own one is killed. It may load nothing else from anywhere.
        var neighbours = UpCluster.Find(self) is var (run, _) ? string.Concat(run.Nodes.Select(node => " " + node.Http)) : "";
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = $"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'{neighbours}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
        headers.ContentLength = content.Length;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        context.Response.ContentType = Path.GetExtension(name) switch
        {
            ".html" => "text/html; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            _ => "text/javascript; charset=utf-8",
        };
        return context.Response.Body.WriteAsync(content, context.RequestAborted).AsTask();
    }

    private static byte[] Read(string name)
    {
        using var resource = Assembly.GetExecutingAssembly().GetManifestResourceStream(name)!;
        var content = new byte[resource.Length];
        resource.ReadExactly(content);
        return content;
    }
}
