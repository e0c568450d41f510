using System.Globalization;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;

namespace Actors.Tests.TypedTests;

/// <summary>Keys whose JSON has another order or another equality than their values.</summary>
public sealed class EqualKeyTests
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 8, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("1.0", "1.00", true)]
    [InlineData("1.00", "1", true)]
    [InlineData("100", "100.000", true)]
    [InlineData("-2.50", "-2.5", true)]
    [InlineData("0.00", "0", true)]
    [InlineData("10", "1", false)]
    [InlineData("1.05", "1.0", false)]
    [InlineData("1", "100", false)]
    public async Task Decimal_keys_share_an_item_exactly_when_they_are_equal(string stored, string asked, bool areEqual)
    {
        var (group, keys) = Start<decimal>(GroupLevel.EqualKeys - 1);
        await keys.SubmitAsync(new(Number(stored)));
        group.RaiseLevel(1);

        Assert.Equal(areEqual, await keys.QueryAsync(new Has<decimal>(Number(asked))));
        Assert.Equal(areEqual ? 1 : 2, await keys.SubmitAsync(new(Number(asked))));
        Assert.Equal(areEqual ? 0 : 1, await keys.SubmitAsync(new(Number(asked), Removes: true)));
    }

    [Fact]
    public async Task Equal_numbers_within_a_key_find_one_item()
    {
        var (_, keys) = Start<Offer>(GroupLevel.EqualKeys);
        await keys.SubmitAsync(new(new Offer(1.0m, "1.0", 2.5m, 0.0)));
        await keys.SubmitAsync(new(new Offer(1.00m, "1.0", 3m, 0.0)));

        Assert.Equal(2, await keys.SubmitAsync(new(new Offer(1m, "1.0", 3.00m, double.NegativeZero))));
        Assert.Equal(3, await keys.SubmitAsync(new(new Offer(1m, "1.00", 3m, 0.0))));
    }

    [Fact]
    public async Task A_command_of_an_earlier_level_stores_the_same_keys_as_that_release()
    {
        var (_, keys) = Start<decimal>(GroupLevel.EqualKeys - 1);
        await keys.SubmitAsync(new(1.0m));

        Assert.Equal(2, await keys.SubmitAsync(new(1.00m)));
    }

    [Fact]
    public async Task A_stored_time_is_found_with_any_offset_and_a_new_one_is_refused()
    {
        var (group, keys) = Start<DateTimeOffset>(GroupLevel.EqualKeys - 1);
        await keys.SubmitAsync(new(Noon));
        group.RaiseLevel(1);
        var sameInstant = Noon.ToOffset(TimeSpan.FromHours(2));

        Assert.True(await keys.QueryAsync(new Has<DateTimeOffset>(sameInstant)));
        Assert.False(await keys.QueryAsync(new Has<DateTimeOffset>(Noon.AddDays(1))));
        Assert.Equal(1, await keys.SubmitAsync(new(sameInstant)));
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => keys.SubmitAsync(new(Noon.AddDays(1))));
        Assert.Contains("OrderedKey.Of(time)", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stored_URI_is_found_in_any_spelling_and_a_new_one_is_refused()
    {
        var (group, keys) = Start<Uri>(GroupLevel.EqualKeys - 1);
        await keys.SubmitAsync(new(new Uri("http://Shop.test:80")));
        group.RaiseLevel(1);

        Assert.True(await keys.QueryAsync(new Has<Uri>(new Uri("http://shop.test/"))));
        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => keys.SubmitAsync(new(new Uri("http://shop.test/a"))));
        Assert.Contains("AbsoluteUri", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task From_is_refused_for_keys_of_text_and_After_reads_each_of_them_once()
    {
        var (_, keys) = Start<string>(GroupLevel.EqualKeys);
        foreach (var title in (string[])["Hamlet", "The", "The Wall", "Thérèse"])
            await keys.SubmitAsync(new(title));

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => keys.QueryAsync(new From<string>("The")));

        Assert.Contains("OrderedKey", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(["Thérèse", "The Wall", "The"], await keys.QueryAsync(new After<string>("Hamlet")));
        Assert.Equal(["The"], await keys.QueryAsync(new After<string>("The Wall")));
    }

    private static decimal Number(string text) => decimal.Parse(text, CultureInfo.InvariantCulture);

    private static (AppliedGroup Group, TypedGroup<Change<T>, int> Keys) Start<T>(int level) where T : notnull
    {
        var group = new AppliedGroup(new KeySet<T>());
        group.RaiseLevel(1, level);
        return (group, new TypedGroup<Change<T>, int>(group));
    }

    private sealed record Offer(decimal Price, string Label, decimal? Fee, double Weight);

    private sealed record Change<T>(T Key, bool Removes = false);

    private sealed record Has<T>(T Key) : IQuery<bool>;

    private sealed record From<T>(T Key) : IQuery<T[]>;

    private sealed record After<T>(T Key) : IQuery<T[]>;

    private sealed class KeySet<T> : StateMachine<Change<T>, int>, IAnswers<Has<T>, bool>, IAnswers<From<T>, T[]>, IAnswers<After<T>, T[]>
        where T : notnull
    {
        private StateSet<T> All => Set<T>("all");

        public bool Answer(Has<T> query) => All.Contains(query.Key);

        public T[] Answer(From<T> query) => [.. All.From(query.Key)];

        public T[] Answer(After<T> query) => [.. All.After(query.Key)];

        protected override int Apply(Change<T> command)
        {
            _ = command.Removes ? All.Remove(command.Key) : All.Add(command.Key);
            return All.Count;
        }
    }
}
