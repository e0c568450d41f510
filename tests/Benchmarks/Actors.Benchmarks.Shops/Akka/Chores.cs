using System.Diagnostics;

namespace Actors.Benchmarks.Shops;

[Name("users")] public interface IUser;
[Name("diaries")] public interface IDiary;
[Name("news")] public sealed record News(long Number);
[Name("entry")] public sealed record Entry(string Text);
[Name("write-entries")] public sealed record WriteEntries(int Count) : IRequest<int>;
[Name("burn")] public sealed record Burn : IRequest<int>;

public sealed class Diary : Entity<int>.WithEvents<Entry>, IHandles<WriteEntries, int>, IHandles<Burn, int>
{
    public int Handle(WriteEntries request)
    {
        for (var i = 0; i < request.Count; i++)
            Record(new Entry($"{Id} has written its entry {State + 1}, which has about a hundred bytes together with its name"));
        return State;
    }

    public int Handle(Burn request)
    {
        Erase();
        return State;
    }

    protected override int Apply(int state, Entry change) => state + 1;
}

/// <summary>The routes of the part <c>chores</c>, which are the same on a node and on a thin client.</summary>
internal static class Chores
{
    public const string Topic = "news";

    private const int EntriesPerRequest = 100;

    public static void MapChores(this WebApplication app)
    {
        app.MapGet("/diaries/{id}/write", WriteAsync);
        app.MapGet("/diaries/{id}/erase", EraseAsync);
        app.MapGet("/news/time", (int listeners, Topic<News> news) =>
            new Audience(listeners, stop => NumbersOf(news, stop)).MeasureAsync(number => news.PublishAsync(new News(number))));
        app.MapGet("/news/{number:long}", (long number, Topic<News> news) => news.PublishAsync(new News(number)));
        app.MapGet("/news", (Topic<News> news, CancellationToken stop) => TypedResults.ServerSentEvents(NumbersOf(news, stop)));
        app.MapGet("/live/time", TimeOfLiveListsAsync);
        app.MapGet("/live/{number:long}", MoveAsync);
        app.MapGet("/live", (EntityIndex<ByCity> cities, CancellationToken stop) =>
            TypedResults.ServerSentEvents(NumbersOf(cities, "live", stop)));
    }

    private static async Task<bool> WriteAsync(string id, int entries, Entities<IDiary> diaries)
    {
        for (var left = entries; left > 0; left -= EntriesPerRequest)
            await diaries[id].Ask(new WriteEntries(Math.Min(left, EntriesPerRequest)));
        return true;
    }

    private static async Task<double> EraseAsync(string id, Entities<IDiary> diaries)
    {
        var clock = Stopwatch.StartNew();
        await diaries[id].Ask(new Burn());
        return clock.Elapsed.TotalMilliseconds;
    }

    /// <param name="others">So many lists of other cities are watched too. None of them changes.</param>
    private static async Task<double> TimeOfLiveListsAsync(int listeners, int others, EntityIndex<ByCity> cities, Entities<IUser> users)
    {
        using var stop = new CancellationTokenSource();
        var quiet = Task.WhenAll(
            Enumerable.Range(0, others).Select(city => NumbersOf(cities, $"city{city}", stop.Token).LongCountAsync().AsTask()));
        var time = await new Audience(listeners, end => NumbersOf(cities, "live", end)).MeasureAsync(number => MoveAsync(number, users));
        await stop.CancelAsync();
        await ((Task)quiet).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return time;
    }

    private static Task<bool> MoveAsync(long number, Entities<IUser> users) =>
        users["live"].Ask(new Profile("live@example.com", "live", "live", Since: number));

    private static IAsyncEnumerable<long> NumbersOf(Topic<News> news, CancellationToken stop) =>
        news.ListenAsync(stop).Select(item => item.Message?.Number ?? 0);

    private static IAsyncEnumerable<long> NumbersOf(EntityIndex<ByCity> cities, string city, CancellationToken stop) =>
        cities.Where(row => row.City == city).WatchAsync(20, stop).Select(page => page.Items is [var first, ..] ? first.Row.Since : 0);
}
