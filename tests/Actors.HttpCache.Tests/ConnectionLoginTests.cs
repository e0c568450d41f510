using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Actors.HttpCache.Tests;

/// <summary>NTLM and Negotiate log a connection in, and not a request.</summary>
public sealed class ConnectionLoginTests
{
    [Theory, Gate]
    [InlineData("NTLM YW5u", null, null)]
    [InlineData("negotiate\tYW5u", "text/plain", null)]
    [InlineData("Basic eA==,Negotiate YW5u", null, HttpProtocols.Http1AndHttp2)]
    [InlineData("Negotiate YW5u", "application/grpc", HttpProtocols.Http1AndHttp2)]
    public async Task Each_login_has_a_connection_of_its_own_that_is_closed_afterwards(string login, string? upload, HttpProtocols? secure)
    {
        const int Length = 300_000;
        var closed = new ConcurrentBag<string>();
        await using var site = await Site.StartAsync(
            context =>
            {
                var id = context.Connection.Id;
                context.Features.GetRequiredFeature<IConnectionLifetimeFeature>().ConnectionClosed.Register(() => closed.Add(id));
                return context.Response.WriteAsync(id.PadRight(Length));
            },
            options => options.MaxOriginConnections = 2,
            secure);

        var pooled = await ConnectionOfAsync("Bearer YW5u");
        var own = await Task.WhenAll(Enumerable.Repeat(login, 6).Select(ConnectionOfAsync));

        Assert.Distinct(own.Append(pooled));
        await Site.Poll.UntilAsync(() => !own.Except(closed).Any());
        Assert.Equal(pooled, await ConnectionOfAsync("Bearer Ym9i"));

        async Task<string> ConnectionOfAsync(string authorization)
        {
            using var request = new HttpRequestMessage(upload is null ? HttpMethod.Get : HttpMethod.Post, "/");
            request.Content = upload is null ? null : new StringContent("", null, upload);
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
            using var response = await site.Client.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            Assert.Equal(Length, text.Length);
            return text.TrimEnd();
        }
    }

    [Theory]
    [InlineData("NTLM c3RlcA==", HttpStatusCode.NotImplemented, "needs several steps")]
    [InlineData("Negotiate, NTLM, Basic realm=\"a\"", HttpStatusCode.Unauthorized, "wrong login")]
    public async Task Only_a_login_with_several_steps_fails_with_a_line_of_the_cache(string challenge, HttpStatusCode status, string text)
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.WWWAuthenticate = challenge;
            return Results.Text("wrong login", statusCode: 401).ExecuteAsync(context);
        });
        var answer = await site.GetAsync("/", ("Authorization", "NTLM YW5u"));
        Assert.Equal(status, answer.Status);
        Assert.Contains(text, answer.Text, StringComparison.Ordinal);
    }
}
