using System.Linq.Expressions;
using Actors.Replication.Operations;
using Microsoft.Data.Sqlite;

namespace Actors.Application.Tests.Indexes;

/// <summary>SQLite gets the same random writes, and must give the same refusals, pages, counts and sums.</summary>
[Gate]
public sealed class IndexOracleTests : IndexTest, IDisposable
{
    private const string Schema = """
        create table customers (id text primary key, mail text unique, city text, score integer, cents integer);
        create table tags (id text, tag text);
        """;

    private static readonly string[] Texts = ["", "a", "a b", "ab", "b", "B", "a\u0001", "é", "\uFF5E", "\U0001F600"];

    private readonly SqliteConnection _sql = new("Data Source=:memory:");
    private Random _random = null!;

    public void Dispose() => _sql.Dispose();

    [Theory, Seeds(2)]
    public Task One_group_answers_as_SQLite_does_through_a_rollback(int seed) => RunAsync(seed, groups: 1);

    [Theory, Seeds(2)]
    public Task Three_groups_answer_as_SQLite_does_through_a_rollback(int seed) => RunAsync(seed, groups: 3);

    [Theory, Seeds(1)]
    public Task Sixty_four_groups_answer_as_SQLite_does_through_a_rollback(int seed) => RunAsync(seed, groups: 64);

    private async Task RunAsync(int seed, int groups)
    {
        _random = new Random(seed);
        Groups = groups;
        await _sql.OpenAsync();
        Query(Schema);
        foreach (var _ in Enumerable.Range(0, 2))
        {
            await StartAsync<PlainCustomer>();
            for (var step = 0; step < 25; step++)
                await WriteAsync(knowsIndexes: false);
            await StartAsync<IndexedCustomer>();
            await ReadyAsync();
            for (var step = 0; step < 200 / Math.Max(1, groups / 16); step++)
                await (_random.Next(2) == 0 ? WriteAsync(knowsIndexes: true) : CompareAsync());
        }

        Assert.Empty(await CheckAsync());
    }

    private string Text() => Texts[_random.Next(Texts.Length)];

    private async Task WriteAsync(bool knowsIndexes)
    {
        var id = $"{Text()}{_random.Next(3)}";
        var mail = _random.Next(5) == 0 ? null : $"{(_random.Next(2) == 0 ? "ann" : "Ann")}{_random.Next(25)}";
        var tags = string.Join(' ', Enumerable.Range(0, _random.Next(4)).Select(_ => Text()));
        var customer = new Customer(mail, Texts[_random.Next(4)], _random.Next(-3, 4), _random.NextInt64(-1L << 50, 1L << 50), tags);
        var (request, stored) = _random.Next(10) switch
        {
            0 => (new ForgetCustomer(), null),
            1 => (new ForgetCustomer(customer), customer),
            _ => ((IRequest<Customer>)customer, (Customer?)customer),
        };
        if (TryStore(id, stored))
        {
            await Of(id).Ask(request);
        }
        else if (knowsIndexes)
        {
            var before = await Of(id).Ask(new ShowCustomer());
            Assert.Equal("by-mail", (await Assert.ThrowsAsync<OperationFailedException>(() => Of(id).Ask(request))).TakenIndex);
            Assert.Equal(before, await Of(id).Ask(new ShowCustomer()));
        }
    }

    private bool TryStore(string id, Customer? customer)
    {
        const int Constraint = 19;
        Query("begin; delete from customers where id = $0; delete from tags where id = $0", id);
        try
        {
            if (customer is var (mail, city, score, cents, _))
                Query("insert into customers values ($0, upper($1), $2, $3, $4)", id, mail, city, score, cents);
            foreach (var tag in customer?.Tags.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [])
                Query("insert into tags values ($0, $1)", id, tag);
            Query("commit");
            return true;
        }
        catch (SqliteException e) when (e.SqliteErrorCode == Constraint)
        {
            Query("rollback");
            return false;
        }
    }

    private async Task CompareAsync()
    {
        var text = Text();
        var city = Texts[_random.Next(4)];
        var low = _random.Next(-4, 4);
        var high = _random.Next(-4, 5);
        var mail = $"ANN{_random.Next(25)}";
        (Expression<Func<ByCity, bool>>? Where, string Sql)[] ofCities =
        [
            (null, "true"),
            (row => row.City == city, "city = $0"),
            (row => row.City.StartsWith(city), "substr(city, 1, length($0)) = $0"),
            (row => row.City == city && row.Score == low, "city = $0 and score = $1"),
            (row => row.City == city && row.Score > low && high >= row.Score, "city = $0 and score > $1 and score <= $2"),
            (row => row.Score >= low && row.Score < high && city == row.City, "city = $0 and score >= $1 and score < $2"),
        ];
        var (where, sql) = ofCities[_random.Next(ofCities.Length)];
        var query = where is null ? Cities : Cities.Where(where);

        var rows = Query($"select id, city, score, cents from customers where {sql} order by city, score desc, id", city, low, high);
        Assert.Equal(rows, await AllAsync(query, row => $"{row.City}|{row.Score}|{row.Cents}"));
        var total = Query($"select count(*), coalesce(sum(cents), 0) from customers where {sql}", city, low, high);
        Assert.Equal(total[0], $"{await query.CountAsync()}|{await query.SumAsync()}");
        var tagged =
            Query("select id, tag, city from tags join customers using (id) where substr(tag, 1, length($0)) = $0 order by tag, id", text);
        Assert.Equal(tagged, await AllAsync(Tags.Where(row => row.Tag.StartsWith(text)), row => $"{row.Tag}|{row.City}"));
        var holder = await Mails.FindAsync(row => row.Mail == mail);
        Assert.Equal(Query("select id from customers where mail = $0", mail).SingleOrDefault(), holder?.Id);
        Assert.Equal(
            Query("select id from customers where mail is null order by id"), await IdsAsync(Mails.Where(row => row.Mail == null)));
    }

    private async Task<List<string>> AllAsync<TRow>(EntityIndex<TRow> query, Func<TRow, string> show)
    {
        List<string> rows = [];
        var size = _random.Next(1, 12);
        string? after = null;
        do
        {
            var page = await query.PageAsync(size, after);
            Assert.InRange(page.Items.Count, page.Next is null ? Math.Min(1, rows.Count) : size, size);
            rows.AddRange(page.Items.Select(item => $"{item.Id}|{show(item.Row)}"));
            after = page.Next;
        }
        while (after is not null);
        return rows;
    }

    [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA2100", Justification = "The texts are constants of this class.")]
    private List<string> Query(string sql, params object?[] values)
    {
        using var command = _sql.CreateCommand();
        command.CommandText = sql;
        foreach (var (number, value) in values.Index())
            command.Parameters.AddWithValue($"${number}", value ?? DBNull.Value);
        using var reader = command.ExecuteReader();
        List<string> rows = [];
        while (reader.Read())
            rows.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
        return rows;
    }
}
