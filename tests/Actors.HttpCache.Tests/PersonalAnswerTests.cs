using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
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
    [InlineData("max-age=60", null, "a")]
    public async Task An_application_shares_a_personal_answer_only_by_a_stated_lifetime(string? control, string? vary, string expected)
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
