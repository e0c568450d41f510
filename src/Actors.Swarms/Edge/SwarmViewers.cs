using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using Actors.Edge.Control;

namespace Actors.Edge.Simulation;

/// <summary>Sends requests to the edges, and checks each answer against the changes that held at the edge when the request arrived.</summary>
internal sealed class SwarmViewers(TestKit.Simulation simulation, ControlHistory history, SwarmSite site)
{
    public const string Bounded = "an edge obeyed an invalidation that it did not know";
    public const string CutOff = "an edge without a lease answered";
    public const string Refused = "an edge refused a withdrawn key";
    public const string Spent = "a budget was spent";

    public static readonly string[] Paths = ["/news/a", "/news/b", "/a", "/private"];

    private static readonly (string PublicKey, string Cookies) Signed = Sign();

    private readonly Dictionary<string, (long Confirmed, long Edition)> _revisions = [];
    private readonly Dictionary<SimHost, int> _open = [];

    public static string PublicKey => Signed.PublicKey;

    public int Answers { get; private set; }

    public int OpenAt(SimHost host) => _open.GetValueOrDefault(host);

    public async Task GetAsync(SimHost host, string path)
    {
        var (edge, follower, world) = (host.Node.Settings.Node, host.Edge!.Follower, simulation.World);
        if (!follower.IsFollowing)
            _revisions.Remove(edge);        // an edge that returns after a cancelled decommission begins as a new one
        var (confirmed, hadLease) = (follower.IsFollowing ? CheckRevision(host) : 0, follower.HasLease);
        var done = Math.Max(confirmed, history.ConfirmedByAll);
        var holding = history.Changes.Where(each => each.Change.Revision <= done || IsBounded(each.Change, each.At)).ToList();
        var key = holding.LastOrDefault(each => each.Change.Key is not null).Change?.Key;
        if (await SendAsync(host, path, key) is not { } response)
            return;
        Answers++;
        if (response.StatusCode is not HttpStatusCode.OK)
        {
            world.Require(path == "/private" || confirmed == 0 || !site.IsReliable, "Cut Off Is Not Out", $"{edge} answered {(int)response.StatusCode} for {path}");
            ReachedIf(response.StatusCode is HttpStatusCode.Forbidden && key is { PublicKey: null }, Refused);
            ReachedIf(response.Headers.RetryAfter?.Delta > TimeSpan.FromSeconds(1), Spent);
            return;
        }

        var version = long.Parse(await response.Content.ReadAsStringAsync(), CultureInfo.InvariantCulture);
        var (invalidation, at) = holding.LastOrDefault(each => each.Change.Invalidation?.Targets.Any(target => SwarmSite.IsNamedBy(target, path)) == true);
        world.Require(version >= site.VersionAt(at), "No Stale After Done", $"{edge} answered {path} with version {version}, but {invalidation.Revision} invalidated all before {site.VersionAt(at)}");
        world.Require(path != "/private" || key?.PublicKey is not null, "No Withdrawn Key After Done", $"{edge} accepted key {key?.Id}");
        ReachedIf(invalidation?.Revision > confirmed, Bounded);
        ReachedIf(!hadLease, CutOff);

        bool IsBounded(Change change, TimeSpan at) =>
            (site.Asks || change.Key is not null) && at + host.Node.Settings.Bound <= simulation.Now;
    }

    /// <summary>The cookies lack the id of the key, which is not signed. So one key serves under all ids.</summary>
    private static (string, string) Sign()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signer = new UrlSigner(key.ExportPkcs8PrivateKeyPem());
        var cookies = signer.SignCookies(new AccessPolicy("*", DateTimeOffset.MaxValue)).Where(cookie => cookie.Value != signer.KeyId);
        return (key.ExportSubjectPublicKeyInfoPem(), string.Concat(cookies.Select(cookie => $"{cookie.Key}={cookie.Value}; ")));
    }

    private async Task<HttpResponseMessage?> SendAsync(SimHost host, string path, SigningKey? key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{SwarmSite.Host}{path}");
        if (path == "/private")
            request.Headers.Add("Cookie", $"{Signed.Cookies}CloudFront-Key-Pair-Id={key?.Id}");
        _open[host] = OpenAt(host) + 1;
        try
        {
            return await SimLinks.ServeAsync(request, host.Edge!.ServeViewerAsync);
        }
        catch (HttpRequestException)
        {
            return null;
        }
        finally
        {
            _open[host]--;
        }
    }

    private long CheckRevision(SimHost host)
    {
        var (edge, sites) = (host.Node.Settings.Node, host.Edge!.Follower.Sites);
        var before = _revisions.GetValueOrDefault(edge);
        var now = _revisions[edge] = (host.Edge.Follower.Confirmed.Revision, sites.AtHost(SwarmSite.Host)?.Edition.Revision ?? 0);
        simulation.World.Require(now.Confirmed >= before.Confirmed && now.Edition >= before.Edition, "Revisions Only Grow", $"{edge} went from {before} to {now}");
        var held = sites.State.Changes.Where(change => change.Invalidation is null).Select(change => change.Revision);
        simulation.World.Require(
            now == before || held.SequenceEqual(history.SettingsAt(sites.State.Revision)), "Equal Revision, Equal Settings", $"{edge} has the changes {string.Join(", ", held)} at {sites.State.Revision}");
        return now.Confirmed;
    }

    private void ReachedIf(bool happened, string name)
    {
        if (happened)
            simulation.Reached(name);
    }
}
