using System.IO.Pipelines;
using Actors.Edge.Settings;
using Actors.HttpCache.Values;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace Actors.Edge.Serving;

/// <summary>Answers with another object after an error: with the fallback, a redirect to a folder, or an error page.</summary>
/// <remarks>That object comes from its own copy, so one invalidation renews it for all the paths that show it.</remarks>
/// <param name="send">Sends the object that <paramref name="gate"/> has admitted last.</param>
internal sealed class PageAnswers(HttpContext context, ViewerGate gate, Func<Task> send)
{
    private static readonly string[] OfError = ["Retry-After", "WWW-Authenticate", "Set-Cookie", "Allow", "Content-Range"];
    private static readonly string[] OfPage = ["ETag", "Last-Modified", "Expires", "Age", "Accept-Ranges", "CDN-Cache-Control"];

    private readonly KeyValuePair<string, StringValues>[] _ofApplication = [.. context.Response.Headers];
    private readonly Pages _pages = gate.Route.Behavior.Pages;
    private readonly string _name = gate.AskedPath[(gate.AskedPath.LastIndexOf('/') + 1)..];

    /// <summary>A missing script or picture stays missing, because HTML in its place hides the fault.</summary>
    private bool FallsBack => _pages.Fallback is not null
        && (!Path.HasExtension(_name) || context.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal));

    private bool MayBeFolder => _pages.Index is not null && _name.Length > 0 && !Path.HasExtension(_name);

    public static Task SendAsync(HttpContext context, ViewerGate gate, Func<Task> send) =>
        gate.Route.Behavior.Pages.IsEmpty || !gate.IsRead ? send() : new PageAnswers(context, gate, send).SendAsync();

    private async Task SendAsync()
    {
        var response = context.Response;
        if (await TrySendAsync(status => _pages.Errors.ContainsKey(status) || (Pages.IsMissing(status) && (FallsBack || MayBeFolder))))
            return;
        var (status, kept) = (response.StatusCode, OfError.Select(name => (name, response.Headers[name])).ToArray());
        if (Pages.IsMissing(status) && FallsBack)
        {
            await (Replace(_pages.Fallback!)?.WriteAsync(context) ?? send());
            return;
        }

        foreach (var name in Validators.Conditions)
            context.Request.Headers.Remove(name);
        if (Pages.IsMissing(status) && MayBeFolder && await IsFolderAsync())
        {
            await AnswerAsync(new OwnAnswer(301, "This path is a folder.", ("Location", $"./{_name}/{gate.AskedQuery}")));
            return;
        }

        if (!_pages.Errors.TryGetValue(status, out var page))
        {
            // The path is no folder, so the viewer gets the origin's own page.
            Clear();
            gate.LeavePage();
            await send();
            return;
        }

        response.OnStarting(() =>
        {
            foreach (var name in OfPage)
                response.Headers.Remove(name);
            foreach (var (name, lines) in kept)
                response.Headers[name] = lines;
            (response.StatusCode, response.Headers.CacheControl) = (status, "no-store");
            return Task.CompletedTask;
        });
        if (Replace(page) is not null || !await TrySendAsync(other => other != 200))
            await AnswerAsync(new OwnAnswer(status, $"{status} {ReasonPhrases.GetReasonPhrase(status)}"));
    }

    private async Task<bool> IsFolderAsync() =>
        Replace($"{gate.AskedPath}/{_pages.Index}") is null && !await TrySendAsync(_ => true) && context.Response.StatusCode == 200;

    /// <summary>Keeps the headers that an application has set before the edge, such as that of HSTS.</summary>
    private void Clear()
    {
        context.Response.Clear();
        foreach (var (name, lines) in _ofApplication)
            context.Response.Headers[name] = lines;
    }

    private OwnAnswer? Replace(string path)
    {
        Clear();
        return gate.AdmitPage(path);
    }

    private Task AnswerAsync(OwnAnswer answer)
    {
        Clear();
        return answer.WriteAsync(context);
    }

    /// <returns>False if the viewer has got nothing, because of the status.</returns>
    private async Task<bool> TrySendAsync(Func<int, bool> isHeldBack)
    {
        var body = context.Features.GetRequiredFeature<IHttpResponseBodyFeature>();
        var filter = new Filter(body, context.Response, isHeldBack);
        context.Features.Set<IHttpResponseBodyFeature>(filter);
        try
        {
            await send();
            return filter.Chosen == body;
        }
        finally
        {
            context.Features.Set(body);
        }
    }

    /// <summary>Drops the body of a response, if its status at the first write says so.</summary>
    private sealed class Filter(IHttpResponseBodyFeature body, HttpResponse response, Func<int, bool> drops) : IHttpResponseBodyFeature
    {
        public IHttpResponseBodyFeature Chosen => field ??= drops(response.StatusCode) ? new StreamResponseBodyFeature(Stream.Null) : body;
        public Stream Stream => Chosen.Stream;
        public PipeWriter Writer => Chosen.Writer;

        public void DisableBuffering() => body.DisableBuffering();
        public Task StartAsync(CancellationToken cancellationToken = default) => Chosen.StartAsync(cancellationToken);
        public Task CompleteAsync() => Chosen.CompleteAsync();

        public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
            Chosen.SendFileAsync(path, offset, count, cancellationToken);
    }
}
