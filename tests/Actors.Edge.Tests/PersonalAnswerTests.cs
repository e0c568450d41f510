using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Http;

namespace Actors.Edge.Tests;

/// <summary>Nobody gets another user's body, unless the origin has stated a positive lifetime without <c>no-cache</c>.</summary>
public sealed class PersonalAnswerTests
{
    private const int Objects = 30;
    private const int Crowds = 8;

    private static readonly string[] Settings = ["", "preset = application", "default-time = 3 s, error-time = 3 s", "min-time = 3 s"];

    [Theory, Gate, Seeds(8)]
    public void In_a_network_no_viewer_gets_the_body_of_another(int seed)
    {
        var random = new Random(seed);
        var settings = Settings[seed % Settings.Length] + (seed / Settings.Length % 2 == 0 ? "\nshield = us" : "");
        using var network = new TestNetwork(settings) { LatencyMs = _ => random.Next(40) };
        var objects = ObjectsOf(random);
        network.Origin = (asked, response) => Answer(objects[asked.Target], asked, response);
        var own = 0;
        foreach (var (path, item) in objects.SelectMany(each => Enumerable.Repeat(each, Crowds)))
        {
            var crowd = item.NextCrowd();
            var answers = network.SendAtOnce(path, crowd.Select(each => (random.GetItems(TestNetwork.Edges, 1)[0], each.Headers)));
            own += crowd.Zip(answers).Count(pair => item.Check(pair.First.Viewer, pair.Second, settings));
            network.Wait(random.Next(8) == 0 ? 3 : 0.01);
        }

        Assert.InRange(own, Objects, int.MaxValue);
    }

    [Theory, Gate, Seeds(4)]
    public async Task At_a_single_edge_no_viewer_gets_the_body_of_another(int seed)
    {
        var settings = Settings[seed % Settings.Length];
        await using var edge = await TestEdge.StartAsync(settings);
        var objects = ObjectsOf(new Random(seed));
        edge.Origin = context => AnswerAsync(objects[context.Request.Path.Value!], context);
        var own = 0;
        foreach (var (path, item) in objects.SelectMany(each => Enumerable.Repeat(each, Crowds)))
        {
            var crowd = item.NextCrowd();
            var answers = await Task.WhenAll(crowd.Select(each => edge.SendAsync("GET", path, null, each.Headers)));
            own += crowd.Zip(answers).Count(pair => item.Check(pair.First.Viewer, pair.Second, settings));
        }

        Assert.InRange(own, Objects, int.MaxValue);
    }

    [Theory, Gate]
    [InlineData("0 s", "public, max-age=0", "hit; ttl=-1", 200, false)]
    [InlineData("0 s", "public, max-age=0", "fwd=stale; fwd-status=502", 200, false)]
    [InlineData("1 h", "no-cache", "fwd=stale; fwd-status=304; stored", 200, false)]
    [InlineData("0 s", "no-cache, max-age=60", "fwd=stale; fwd-status=304, actors; fwd=uri-miss; fwd-status=200", 200, false)]
    [InlineData("0 s", "public", "fwd=uri-miss; fwd-status=200; collapsed", 200, false)]
    [InlineData("1 h", "public", "fwd=partial", 206, false)]
    [InlineData("1 h", "public", "hit; ttl=9", 200, true)]
    [InlineData("0 s", "max-age=60", "hit; ttl=9", 200, false)]
    [InlineData("0 s", "public, max-age=60", "hit; ttl=9", 200, true)]
    [InlineData("0 s", "max-age=0", "fwd=uri-miss; fwd-status=200; stored", 200, true)]
    [InlineData("0 s", "private", "fwd=bypass", 200, true)]
    public void An_edge_takes_no_copy_from_an_older_edge_that_may_be_personal(
        string defaultTime, string control, string cacheStatus, int status, bool isTaken)
    {
        using var network = new TestNetwork($"shield = us, default-time = {defaultTime}") { Content = "of the origin" };
        network.OtherVersion = context =>
        {
            context.Response.StatusCode = status;
            context.Response.Headers.CacheControl = control;
            context.Response.Headers["Cache-Status"] = $"actors; {cacheStatus}";
            return context.Response.WriteAsync("of the older edge");
        };
        Assert.Equal(isTaken ? "of the older edge" : "of the origin", network.Get("e1"));
    }

    [Fact]
    public void Edges_of_this_version_share_the_copy_of_an_anonymous_viewer_that_has_no_lifetime()
    {
        using var network = new TestNetwork("shield = us, preset = application");
        Assert.All(TestNetwork.Edges, edge => Assert.False(network.Send(edge, "GET", "/a").Headers.Contains("Actors-Edge")));
        Assert.Single(network.Asked, asked => asked.Header("If-None-Match") is null);
    }

    [Fact]
    public void A_login_of_a_connection_passes_no_other_edge()
    {
        using var network = new TestNetwork("shield = us");
        network.Get("e1", "/a", "Authorization: Negotiate YW5u");
        Assert.Equal("e1", Assert.Single(network.Asked).Edge);
    }

    [Fact]
    public async Task No_viewer_gets_a_connection_that_another_has_logged_in()
    {
        await using var edge = await TestEdge.StartAsync("preset = application");
        var users = new ConcurrentDictionary<string, string>();
        edge.Origin = context =>
            context.Response.WriteAsync(users.GetOrAdd(context.Connection.Id, $"{context.Request.Headers.Authorization}"));
        Assert.Equal("200 NTLM ann", await edge.GetAsync("/me", "Authorization: NTLM ann"));
        Assert.Equal("200 NTLM bob", await edge.GetAsync("/me", "Authorization: NTLM bob"));
        Assert.Equal("200", await edge.GetAsync("/me"));
    }

    private static Dictionary<string, PersonalObject> ObjectsOf(Random random) =>
        Enumerable.Range(0, Objects).ToDictionary(number => $"/{number}", _ => new PersonalObject(random));

    private static void Answer(PersonalObject item, Asked asked, HttpResponseMessage response)
    {
        if (item.Outage is Outage.Unreachable)
            throw new HttpRequestException("the origin is down");
        var (status, headers, body) = item.Answer(asked.Header);
        response.StatusCode = (HttpStatusCode)status;
        response.Content = new ByteArrayContent(body) { Headers = { ContentLength = body.Length } };
        response.Headers.Clear();
        foreach (var header in headers.Select(line => line.Split(": ")))
        {
            if (!response.Headers.TryAddWithoutValidation(header[0], header[1]))
                response.Content.Headers.TryAddWithoutValidation(header[0], header[1]);
        }
    }

    private static async Task AnswerAsync(PersonalObject item, HttpContext context)
    {
        if (item.Outage is Outage.Unreachable)
        {
            context.Abort();
            return;
        }

        var (status, headers, body) = item.Answer(name => context.Request.Headers[name]);
        context.Response.StatusCode = status;
        foreach (var header in headers.Select(line => line.Split(": ")))
            context.Response.Headers[header[0]] = header[1];
        if (body.Length == 0)
            return;
        context.Response.ContentLength = body.Length;
        await context.Response.Body.WriteAsync(body);
    }
}
