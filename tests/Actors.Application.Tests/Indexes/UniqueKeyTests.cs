using System.Net;
using System.Text.Json;
using Actors.Indexes;
using Actors.Persistence.IndexStore;
using Actors.Replication.Operations;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Actors.Application.Tests.Indexes;

[Gate]
public sealed class UniqueKeyTests : IndexTest
{
    public static TheoryData<int> Layouts => [1, 3];

    [Fact]
    public async Task A_taken_key_gets_409_with_the_name_of_its_index_and_not_with_the_key()
    {
        await StartAsync<IndexedCustomer>(web =>
            web.MapPut("/{id}/{mail}", (string id, string mail, Entities<IndexedCustomer> all) => all[id].Ask(new Customer(mail))));
        using var http = App.Web.GetTestClient();
        (await http.PutAsync("/ann/ann@example.com", null)).EnsureSuccessStatusCode();

        using var refused = await http.PutAsync("/bob/ANN@example.com", null);

        var problem = await refused.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        Assert.Equal(("by-mail", "not-applied"), (problem.GetProperty("index").GetString(), problem.GetProperty("write").GetString()));
        Assert.DoesNotContain("example", $"{problem}{string.Concat(App.Log)}", StringComparison.OrdinalIgnoreCase);
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task Of_many_rivals_exactly_one_gets_each_key(int groups)
    {
        Groups = groups;
        await StartAsync<IndexedCustomer>();

        var tries = Enumerable.Range(0, 60).Select(each => Record.ExceptionAsync(() => Of($"c{each}").Ask(new Customer($"m{each % 6}"))));
        var failures = await Task.WhenAll(tries);

        Assert.All(
            failures.OfType<Exception>(), failure => Assert.Equal("by-mail", Assert.IsType<OperationFailedException>(failure).TakenIndex));
        var winners =
            failures.Index().Where(each => each.Item is null).OrderBy(each => each.Index % 6).Select(each => $"c{each.Index}").ToList();
        Assert.Equal(6, winners.Count);
        Assert.Equal(winners, await IdsAsync(Mails));
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_token_keeps_its_refusal_when_the_key_is_free_again(int groups)
    {
        Groups = groups;
        await StartAsync<IndexedCustomer>();
        await Of("ann").Ask(new Customer("a"));
        await Assert.ThrowsAsync<OperationFailedException>(() => Of("bob").Ask(new Customer("a"), "one"));
        await Of("ann").Ask(new ForgetCustomer());

        var repeated = await Assert.ThrowsAsync<OperationFailedException>(() => Of("bob").Ask(new Customer("a"), "one"));
        await Of("bob").Ask(new Customer("a"), "two");

        Assert.Equal("by-mail", repeated.TakenIndex);
        Assert.Equal(["bob"], await IdsAsync(Mails));
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task A_message_with_a_taken_key_returns_to_its_sender(int groups)
    {
        Groups = groups;
        await StartAsync<IndexedCustomer>();
        await Of("ann").Ask(new Customer("a"));

        await Of("ann").Ask(new IntroduceCustomer("bob", new Customer("a")));

        await Eventually.TrueAsync(
            "it has returned", async () => (await Of("ann").Ask(new ShowCustomer())).Tags.EndsWith("'by-mail'", StringComparison.Ordinal));
        Assert.Equal(["ann"], await IdsAsync(Mails));
    }

    [Theory, MemberData(nameof(Layouts))]
    public async Task An_old_duplicate_is_named_and_blocks_only_its_own_key_until_both_have_left_it(int groups)
    {
        Groups = groups;
        await StartAsync<PlainCustomer>();
        await Task.WhenAll(
            Of("ann").Ask(new Customer("a")), Of("bob").Ask(new Customer("A")), Of("x").Ask(new Customer()), Of("y").Ask(new Customer()));
        await StartAsync<IndexedCustomer>();
        await ReadyAsync();

        Assert.Equal([new IndexFinding("bob", "has the same key as 'ann'")], (await DescribeAsync("by-mail")).Findings);
        Assert.Equal(HealthStatus.Degraded, (await HealthAsync()).Status);
        Assert.Contains("'ann' and 'bob'", (await Assert.ThrowsAsync<InvalidOperationException>(
            () => Mails.FindAsync(row => row.Mail == "A"))).Message);
        await Of("bob").Ask(new Customer("A", "Rome"));
        await Of("cy").Ask(new Customer("c"));
        await Of("ann").Ask(new Customer("b"));
        await ClaimSweeper.SweepAllAsync(Journal, CancellationToken.None);
        Assert.Equal("by-mail", (await Assert.ThrowsAsync<OperationFailedException>(() => Of("cy").Ask(new Customer("a")))).TakenIndex);
        await Of("bob").Ask(new ForgetCustomer());
        await Of("cy").Ask(new Customer("a"));
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync()).Status);
    }

    [Fact]
    public async Task A_claim_without_a_commit_frees_its_key_and_fences_its_owner()
    {
        Groups = 3;
        await StartAsync<IndexedCustomer>();
        var rows = Hosted("by-mail").RowsOf(new Customer("a"), Journal, mayFail: false);
        rows.Rows[0].IsGained = true;
        await Of("x").Ask(new Customer("x"));
        await Hosted("by-mail").In(Journal).Keys.TakeAsync(rows, "customer-frozen"u8.ToArray(), version: 0);

        await Of("bob").Ask(new Customer("a"));

        var late = new Persistence.EntityStore.EntityCommit { PersistenceId = "customer-frozen"u8.ToArray(), Indexes = [rows] };
        var (result, _) = await (await Journal.ReaderAsync("customer-frozen")).Entities.CommitAsync("customer-frozen", late);
        Assert.Equal(Persistence.EntityStore.CommitResult.Fenced, result);
        await Of("frozen").Ask(new Customer("f"));
        Assert.Equal(["bob", "frozen", "x"], await IdsAsync(Mails));
    }

    [Fact]
    public async Task A_sweep_leaves_exactly_the_claims_of_the_holders()
    {
        Groups = 3;
        await StartAsync<IndexedCustomer>();
        foreach (var (id, mail) in (ValueTuple<string, string>[])[("ann", "a"), ("ann", "b"), ("bob", "c"), ("cy", "d")])
            await Of(id).Ask(new Customer(mail));
        await Of("cy").Ask(new ForgetCustomer());

        await ClaimSweeper.SweepAllAsync(Journal, CancellationToken.None);

        List<string> claimed = [];
        foreach (var mail in "ABCD")
        {
            var index = Hosted("by-mail");
            var key = index.RowsOf(new Customer($"{mail}"), Journal, mayFail: false).Rows[0].Key;
            var pages =
                Journal.Unchecked.Select(group => group.Indexes.ReadClaimsAsync(Claim.Of(index.In(Journal).Definition, key, []), from: []));
            claimed.AddRange((await Task.WhenAll(pages)).SelectMany(page => page.Items).Select(_ => $"{mail}"));
        }

        Assert.Equal(["B", "C"], claimed);
    }
}
