using System.Collections.Concurrent;
using Actors.Carts;
using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Akka.Persistence.Query;
using static Microsoft.Playwright.Assertions;

namespace Actors.Cluster.Tests;

/// <summary>Projections fail on client nodes, beside plain processes of <c>actors node</c>.</summary>
public sealed class FailingProjectionTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly ConcurrentDictionary<string, bool> Mails = [];

    [LongFact]
    public Task The_status_and_the_page_show_a_stop_until_its_event_is_skipped() => SeededCluster.WithAsync(output, "", async cluster =>
    {
        Needs.Chromium();
        var node = (await cluster.StartAsync("n1", "n2", "n3"))[0];
        await using var browser = await Browser.StartAsync();
        var page = await browser.OpenAsync(node.Http.Url, output);
        await Expect(page.Locator("#time")).ToBeVisibleAsync();
        await Expect(page.Locator("#projections")).ToBeHiddenAsync();
        await using var application = await StartAsync<OldMails>(cluster);
        var cells = page.Locator("#slices td");
        await Expect(cells.First).ToHaveTextAsync("running");

        await application.AddAsync("a&b", "coupon");

        const string Error = "event 1 of 'cart-a&b' has failed: no <b>coupon</b>";
        await Expect(cells.First).ToHaveTextAsync("stopped, will try again");
        await Expect(cells.Last).ToHaveTextAsync(Error);
        await Expect(cells.Nth(2)).ToHaveTextAsync(new System.Text.RegularExpressions.Regex(@"^[1-9][\d.]* s$"));

        // During each further attempt, the lag is unknown.
        var status = await RealCluster.UntilAsync("the status has the lag", async () =>
            (await node.CommandAsync("status").SucceedsAsync()).Error is var text && !text.Contains("lag unknown") ? text : null);
        Assert.Matches($@"projection mails: stopped, lag [1-9][\d.]* s: {Error} \(it will try again\)\n", status);
        Assert.DoesNotContain("coupon", (await node.Http.SendAsync(HttpMethod.Get, "/v1/status?group=projections")).Body);

        await node.CommandAsync("projections", "rebuild", "mails", "--yes", "--without-messages")
            .FailsInOneLineAsync(1, "no state machine");
        await node.CommandAsync("projections", "skip", "mails", "cart-a&b", "0").FailsInOneLineAsync(2, "number must be a whole number");
        await node.CommandAsync("projections", "skip", "mails", "cart-a&b", "1").SucceedsAsync();
        await Expect(cells.First).ToHaveTextAsync("running");
        await Expect(cells.Nth(2)).ToHaveTextAsync("none");
        await Expect(cells.Last).ToHaveTextAsync("event 1 of 'cart-a&b' was skipped by an operator");
    });

    [LongTheory]
    [InlineData("coupon")]
    [InlineData("unreachable")]
    public Task A_slice_that_keeps_failing_continues_on_another_node(string item) => SeededCluster.WithAsync(output, "", async cluster =>
    {
        await cluster.StartAsync("n1", "n2", "n3");
        await using var old = await StartAsync<OldMails>(cluster);
        await old.AddAsync("ann", "tea");
        await old.System.WaitForProjectionAsync("mails", "cart-ann", Limit);
        await using var repaired = await StartAsync<NewMails>(cluster);

        await old.AddAsync("ann", item);

        await old.System.WaitForProjectionAsync("mails", "cart-ann", Limit);
        Assert.True(Mails.TryRemove(item, out _));
        await RealCluster.UntilAsync("it runs", async () =>
            (await old.System.GetProjections().StatusAsync("mails")).Slices[0] is { State: ProjectionState.Running } slice ? slice : null);
    });

    private static Task<ClientApplication> StartAsync<T>(SeededCluster cluster) where T : class, IProjection =>
        ClientApplication.StartAsync(cluster.ClientSettings, actors => actors
            .AddProjection<T>("mails", Source.All, new() { Retries = 0, OnFailure = OnFailure.Retry }));

    private sealed class OldMails : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation) => envelope.Event switch
        {
            Cart.Added("coupon") => throw new InvalidOperationException("see the inner exception", new FormatException("no <b>coupon</b>")),
            Cart.Added("unreachable") => throw new HttpRequestException("no route from this node"),
            _ => Task.CompletedTask,
        };

        protected override bool IsTransient(Exception failure) => failure is HttpRequestException;
    }

    private sealed class NewMails : AtLeastOnceProjection
    {
        protected override Task HandleAsync(EventEnvelope envelope, CancellationToken cancellation)
        {
            Mails[((Cart.Added)envelope.Event).Item] = true;
            return Task.CompletedTask;
        }
    }
}
