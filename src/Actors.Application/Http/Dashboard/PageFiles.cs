using System.Collections.Frozen;
using System.Reflection;
using Microsoft.AspNetCore.Http;

namespace Actors.Hosting.Http.Page;

/// <summary>
/// <c>GET /</c> and <c>GET /page/{file}</c>: the page that shows the cluster. Its files are part of the program and contain no data, so
/// they need no token.
/// </summary>
internal sealed class PageFiles(UpCluster? up = null)
{
    private const string Folder = "Dashboard.";

    private static readonly FrozenDictionary<string, byte[]> Files = Assembly.GetExecutingAssembly().GetManifestResourceNames()
        .Where(name => name.StartsWith(Folder, StringComparison.Ordinal)).ToFrozenDictionary(name => name[Folder.Length..], Read);

    public Task GetAsync(HttpContext context)
    {
        var file = (string?)context.Request.RouteValues["file"];
        if (file is null && (context.Request.PathBase + context.Request.Path).ToString() is [.., not '/'] path)
        {
            // The page names its files relative to its own URL. This target is relative too, because a proxy may show another prefix.
            context.Response.Redirect($"./{path[(path.LastIndexOf('/') + 1)..]}/");
            return Task.CompletedTask;
        }

        var name = file ?? "index.html";
        if (!Files.TryGetValue(name, out var content))
            throw new ProblemException(Problem.NoSuchPath(context));

        // The page continues with another node of 'actors up' when its own one is killed. It may load nothing else from anywhere.
        var neighbours = string.Concat(up?.Nodes.Select(node => " " + node.Http) ?? []);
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
