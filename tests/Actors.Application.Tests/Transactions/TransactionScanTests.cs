using Actors.Application.Tests.Durable;

namespace Actors.Application.Tests.Transactions;

[Gate]
public sealed class TransactionScanTests : DealTest
{
    private static readonly string[] Books = ["a", "b", "c", "d", "e", "f"];

    private readonly HeldScan _scan = new();

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(4, true)]
    [InlineData(4, false)]
    public async Task A_scan_gives_the_events_of_a_transaction_that_is_open_at_its_cut_once_if_it_commits(int groups, bool commits)
    {
        await StartAsync(groups, _scan.Declare);
        await DealAsync(InAllBooks("1"));
        await DealAsync(InAllBooks("2"));
        await Assert.ThrowsAnyAsync<Exception>(() => DealAsync($"{InAllBooks("early")}; reject"));
        var open = DealAsync($"{InAllBooks("open")}; doze; {(commits ? "record done" : "reject")}");
        await Eventually.TrueAsync("all books are held", () => !Knobs.Seen.IsEmpty);
        await _scan.StopAtAsync(App.System, "book-c", number: 2);

        Knobs.Go.SetResult();
        Assert.Equal(commits, await Record.ExceptionAsync(() => open) is null);
        await Assert.ThrowsAnyAsync<Exception>(() => DealAsync($"{InAllBooks("late")}; reject"));
        await DealAsync(InAllBooks("3"));
        await _scan.ResumeAsync(App.System);

        foreach (var book in Books)
        {
            var events = await _scan.EventsOfAsync(App.System, $"book-{book}");
            Assert.Equal(commits ? "1 2 open 3" : "1 2 3", string.Join(' ', events.Select(each => ((Jotted)each.Event).Text)));
        }
    }

    private static string InAllBooks(string text) => string.Join("; ", Books.Select(book => $"ask {book} record {text}"));
}
