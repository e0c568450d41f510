using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Net;
using Actors.Indexes;
using Actors.Replication;
using Akka.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;

namespace Actors.Application.Tests.Indexes;

public sealed class IndexMistakeTests : IndexTest
{
    [Fact, Gate]
    public async Task A_request_whose_rows_cannot_be_stored_stores_nothing()
    {
        await StartAsync<IndexedCustomer>();
        var before = await Of("ann").Ask(new Customer("a", "Rome"));
        (Customer Request, string Reason)[] mistakes =
        [
            (before with { Tags = string.Join(' ', Enumerable.Range(0, 257)) }, "may have 256 rows, and this one would have 257"),
            (before with { Mail = new string('x', 1_023) }, "'by-mail', a key may have 1024 bytes, and this one would have 1025"),
            (before with { City = new string('x', 900), Tags = string.Join(' ', Enumerable.Range(0, 40)) }, "may have 32768 bytes"),
            (before with { City = IndexedCustomer.BadCity }, "its Index threw KeyNotFoundException for 'by-city': no such city"),
        ];

        foreach (var (request, reason) in mistakes)
            Assert.Contains(reason, (await Assert.ThrowsAnyAsync<Exception>(() => Of("ann").Ask(request))).Message);

        Assert.Equal(before, await Of("ann").Ask(new ShowCustomer()));
        Assert.Empty(await CheckAsync());
    }

    [Fact, Gate]
    public async Task A_cursor_of_another_query_or_a_forged_one_gets_400()
    {
        await StartAsync<IndexedCustomer>(web => web.MapGet("/{city}", (string city, string? after, EntityIndex<ByCity> index) =>
            index.Where(row => row.City == city).PageAsync(1, after)));
        foreach (var (id, city) in (ValueTuple<string, string>[])[("a", "Oslo"), ("b", "Oslo"), ("c", "Rome"), ("d", "Rome")])
            await Of(id).Ask(new Customer(City: city, Tags: city));
        var cursor = (await Cities.Where(row => row.City == "Oslo").PageAsync(1)).Next!;
        var changed = Base64Url.DecodeFromChars(cursor);
        changed[^5]++;
        using var http = App.Web.GetTestClient();
        string[] refused =
        [
            $"Rome?after={cursor}", $"Oslo?after={Base64Url.EncodeToString(changed)}", $"Oslo?after={cursor[..^1]}", "Oslo?after=%21",
            $"Oslo?after={(await Cities.PageAsync(1)).Next}",
            $"Oslo?after={(await Tags.Where(row => row.Tag == "Oslo").PageAsync(1)).Next}",
            new string('x', 2_000),
        ];

        foreach (var target in refused)
            Assert.Equal(HttpStatusCode.BadRequest, (await http.GetAsync($"/{target}")).StatusCode);

        var ofAnyCity = (await Cities.Where(row => row.City.StartsWith('O')).PageAsync(1)).Next;
        await Assert.ThrowsAsync<ArgumentException>(() => Cities.Where(row => row.City.StartsWith("Os")).PageAsync(1, ofAnyCity));
        Assert.Contains("\"id\":\"b\"", await http.GetStringAsync($"/Oslo?after={cursor}"));
    }

    [Fact, Gate]
    public async Task Large_rows_and_many_rows_fill_their_page_and_their_count()
    {
        Groups = 2;
        await StartAsync<IndexedCustomer>();
        var tags = string.Join(' ', Enumerable.Repeat("x", 256));
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(each => Of($"c{each:00}").Ask(new Customer(City: new string('y', 90), Tags: tags))));

        var page = await Tags.Where(row => row.Tag == "x").PageAsync(1_000);

        Assert.Equal(Enumerable.Range(0, 1_000).Select(each => $"c{each / 256:00}"), page.Items.Select(item => item.Id));
        Assert.Equal(20 * 256, await Tags.Where(row => row.Tag == "x").CountAsync());
        await Assert.ThrowsAsync<ArgumentException>(() => Tags.PageAsync(1_001));
        await Assert.ThrowsAsync<NotSupportedException>(() => Tags.SumAsync());
        await Assert.ThrowsAsync<NotSupportedException>(() => Tags.FindAsync(row => row.Tag == "x"));
    }

    [Fact]
    public void A_condition_that_needs_a_scan_is_refused()
    {
        Expression<Func<ByCity, bool>>[] conditions =
        [
            row => row.Score == 1, row => row.Cents == 1, row => row.City == "a" || row.City == "b", row => row.City != "a",
            row => row.City.Contains('a'), row => row.City.Length == 1, row => row.City.StartsWith('a') && row.Score == 1,
            row => row.City.StartsWith("a", StringComparison.OrdinalIgnoreCase), row => row.City == "a" && row.Score > 1.5,
            row => row.City == "a" && row.Score > row.Cents, row => row.City == "a" && (byte)row.Score == 1,
            row => !row.City.StartsWith('a'),
            row => row.City == "a" && row.Score + 1 == 2, row => true,
        ];
        var layout = IndexLayout.Of(typeof(ByCity));

        Assert.All(conditions, condition =>
            Assert.Contains("'by-city'", Assert.Throws<NotSupportedException>(
                () => new KeyFilter(layout, [.. WhereParser.Parse(layout, condition)])).Message));
    }

    [Fact]
    public void A_wrong_declaration_fails_the_start_with_its_fix()
    {
        var refusal = Assert.Throws<ConfigurationException>(() => new EntityTest<Customer>(new Careless()));

        string[] fixes =
        [
            "the index Unnamed needs a [Name]", "Unnamed.Link cannot be a key", "Unnamed.Euros cannot be [Summed]", "DateTime.UtcNow",
            "Index of ByMail is never called: implement IIndexes<Customer, ByMail>", "use ToLowerInvariant",
        ];
        Assert.All(fixes, fix => Assert.Contains(fix, refusal.Message));
    }

    [Fact, Gate]
    public async Task A_route_that_asks_for_an_index_of_no_entity_fails_the_start()
    {
        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() =>
            StartAsync<PlainCustomer>(web => web.MapGet("/", (EntityIndex<ByCity> index) => index.CountAsync())));

        Assert.StartsWith("no entity of this node has the index ByCity", refusal.Message);
    }

    [Fact]
    public async Task A_test_without_a_host_has_the_rows_and_their_limits()
    {
        var test = new EntityTest<Customer>(new IndexedCustomer());
        Assert.Empty(test.Rows<ByCity>());

        await test.WhenAsync(new Customer("a", "Rome", Tags: "y x"));
        await Assert.ThrowsAsync<CommandRejectedException>(() => test.WhenAsync(new Customer("\ud800")));

        Assert.Equal([new("y", "Rome"), new ByTag("x", "Rome")], test.Rows<ByTag>());
        await test.WhenAsync(new ForgetCustomer());
        Assert.Empty(test.Rows<ByMail>());
    }

    internal sealed record Unnamed([IndexKey] Uri Link, [Summed] decimal Euros);

    private sealed class Careless : PlainCustomer, IIndexes<Customer, Unnamed>
    {
        public static void Index(Customer state, ICollection<ByMail> rows) => rows.Add(new(state.Mail));

        [SuppressMessage("Globalization", "CA1304", Justification = "It is the mistake.")]
        [SuppressMessage("Globalization", "CA1311", Justification = "It is the mistake.")]
        public static void Index(Customer state, ICollection<Unnamed> rows) =>
            rows.Add(new(new Uri(state.City.ToLower()), DateTime.UtcNow.Year));
    }
}
