using Actors.Application.Tests.Durable;
using Actors.Application.Tests.Indexes;

namespace Actors.Application.Tests.Transactions;

/// <summary>A node with dealers, who change notebooks and customers.</summary>
public abstract class DealTest : NotebookTest
{
    public static TheoryData<int> Layouts => [1, 4];

    private protected Task StartAsync(int groups, Action<ActorsBuilder>? more = null)
    {
        Hocon = $"akka.persistence.journal.replicated.groups = {groups}";
        return StartAsync(app =>
        {
            AddErrands(app.AddEntity<Dealer>("dealers", shards: 2).AddEntity<IndexedCustomer>("customers", shards: 2));
            more?.Invoke(app);
        });
    }

    private protected EntityRef Dealer(string id = "dan") => App.Get<Entities<Dealer>>()[id];

    private protected async Task<List<string>> DealAsync(string steps, string id = "dan", string? token = null) =>
        (await Dealer(id).Ask(new Deal(steps), token)).Lines;

    /// <summary>The lines of the dealer, and then those of each notebook.</summary>
    private protected async Task<string> LinesAsync(params string[] books)
    {
        List<List<string>> all = [(await Dealer().Ask(new Script())).Lines, .. await Task.WhenAll(books.Select(id => RunAsync(id: id)))];
        return string.Join(" | ", all.Select(lines => string.Join(' ', lines)));
    }

    /// <summary>Checks the lines in memory, and then after a restart.</summary>
    private protected async Task HasAsync(string expected, params string[] books)
    {
        Assert.Equal(expected, await LinesAsync(books));
        await StartAsync(Journal.Count);
        Assert.Equal(expected, await LinesAsync(books));
    }
}
