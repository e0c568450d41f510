using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;

namespace Actors.HttpCache.Tests;

/// <summary>The files of all users have the same validators here.</summary>
public sealed class PersonalAnswerTests
{
    private const string Key = "X-Api-Key";

    [Theory]
    [InlineData(null, null, "b")]
    [InlineData("no-cache", null, "b")]
    [InlineData("public, max-age=0", null, "b")]
    [InlineData("no-cache, max-age=60", null, "b")]
    [InlineData("max-age=60", Key, "b")]
    [InlineData("max-age=60", null, "b")]
    [InlineData("s-maxage=60", null, "b")]
    [InlineData("public, max-age=60", null, "a")]
    public async Task An_application_shares_a_personal_answer_only_if_it_is_public(string? control, string? vary, string expected)
    {
        await using var site = await Site.StartCachedApplicationAsync(app => app.Run(context =>
        {
            context.Response.Headers.CacheControl = control;
            context.Response.Headers.Vary = vary;
            return SendAsync(context, context.Request.Headers[Key]);
        }));
        await site.GetAsync("/", (Key, "a"));
        await site.AdvanceAsync(1);
        Assert.Equal(expected, (await site.GetAsync("/", (Key, "b"))).Text);
    }

    [Theory]
    [InlineData("Accept-Language")]
    [InlineData("X-Tenant")]
    public async Task A_user_who_is_signed_in_without_a_header_gets_a_personal_answer(string header)
    {
        var users = new Queue<string>(["a", "b"]);
        await using var site = await Site.StartCachedApplicationAsync(
            app => app.Run(context =>
            {
                context.Response.Headers.Vary = header;
                return SendAsync(context, context.User.Identity!.Name);
            }),
            before: (context, next) =>
            {
                context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, users.Dequeue())], "Certificate"));
                return next(context);
            });
        Assert.Equal(["a", "b"], [(await site.GetAsync("/", (header, "en"))).Text, (await site.GetAsync("/", (header, "en"))).Text]);
    }

    [Theory]
    [InlineData("text/html", "max-age=60", "a")]
    [InlineData("application/problem+json", "max-age=60", "a")]
    [InlineData("text/html", "public, max-age=60", "-")]
    [InlineData("image/png", "max-age=60", "-")]
    public async Task A_user_gets_no_page_that_was_stored_for_strangers_and_it_stays_for_them(string type, string control, string expected)
    {
        await using var site = await Site.StartAsync(context =>
        {
            context.Response.Headers.CacheControl = control;
            context.Response.ContentType = type;
            return context.Response.WriteAsync(context.Request.Headers.Cookie.FirstOrDefault() ?? "-");
        });
        await site.GetAsync("/");
        await site.AdvanceAsync(1);

        Assert.Equal(expected, (await site.GetAsync("/", ("Cookie", "a"))).Text);

        var requests = site.Requests;
        Assert.Equal(("-", requests), ((await site.GetAsync("/")).Text, site.Requests));
    }

    [Theory]
    [InlineData(true, false, "b")]
    [InlineData(false, false, "b")]
    [InlineData(true, true, "a")]
    [InlineData(false, true, "a")]
    public async Task A_public_answer_to_a_signed_in_user_is_shared_only_on_request(bool signsInFirst, bool allows, string expected)
    {
        await using var site = await Site.StartCachedApplicationAsync(
            app =>
            {
                if (!signsInFirst)
                    app.Use(SignInAsync);
                var endpoint = app.MapGet("/", context =>
                {
                    context.Response.Headers.CacheControl = "public, max-age=60";
                    return SendAsync(context, context.User.Identity!.Name);
                });
                if (allows)
                    endpoint.AllowSharedCache();
            },
            before: signsInFirst ? SignInAsync : null);
        await site.GetAsync("/", ("Cookie", "a"));
        await site.AdvanceAsync(1);

        Assert.Equal(expected, (await site.GetAsync("/", ("Cookie", "b"))).Text);

        static Task SignInAsync(HttpContext context, RequestDelegate next)
        {
            context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, context.Request.Headers.Cookie!)], "Cookie"));
            return next(context);
        }
    }

    [Theory]
    [InlineData(false, "2")]
    [InlineData(true, "1")]
    public async Task A_fallback_policy_keeps_a_public_answer_from_the_cache_unless_the_endpoint_is_open(bool isOpen, string expected)
    {
        var runs = 0;
        await using var site = await Site.StartCachedApplicationAsync(
            app =>
            {
                var endpoint = app.MapGet("/", context => Site.Text($"{++runs}", "public, max-age=60")(context));
                if (isOpen)
                    endpoint.AllowAnonymous();
            },
            services: all => all.AddAuthorizationBuilder().AddFallbackPolicy("office", policy => policy.RequireAssertion(_ => true)));
        await site.GetAsync("/");
        await site.AdvanceAsync(1);

        Assert.Equal(expected, (await site.GetAsync("/")).Text);
    }

    [Fact, Gate]
    public async Task A_personal_part_reaches_its_user_and_neither_a_waiting_client_nor_a_later_one()
    {
        const int Boundary = 6 << 20;
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var site = await Site.StartAsync(
            async context =>
            {
                string? user = context.Request.Headers[Key];
                await (user is null ? Task.CompletedTask : held.Task);
                await SendAsync(context, user, 8 << 20);
            },
            options => options.MaxObjectBytes = 2 << 20);
        var across = ("Range", $"bytes={Boundary - 1}-{Boundary}");
        await site.GetAsync("/", ("Range", $"bytes={Boundary - 1}-{Boundary - 1}"));
        await site.AdvanceAsync(1);

        var ofUser = site.GetAsync("/", across, (Key, "a"));
        await Site.Poll.UntilAsync(() => site.Waiting == 2);
        var waiting = site.GetAsync("/", across);
        await Site.Poll.UntilAsync(() => site.Waiting == 3);
        held.SetResult();

        Assert.Equal(["-a", "--", "--"], [(await ofUser).Text, (await waiting).Text, (await site.GetAsync("/", across)).Text]);
    }

    private static Task SendAsync(HttpContext context, string? user, int size = 1) => TypedResults.Bytes(
        Enumerable.Repeat((byte)(user ?? "-")[0], size).ToArray(),
        enableRangeProcessing: true,
        lastModified: DateTimeOffset.UnixEpoch,
        entityTag: new EntityTagHeaderValue("\"1\"")).ExecuteAsync(context);
}
