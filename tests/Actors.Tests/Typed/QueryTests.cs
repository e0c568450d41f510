using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class QueryTests
{
    private readonly AppliedGroup _group = new(new Stock());

    private TypedGroup<Stock.Receive, long> Typed => new(_group, Stock.Codec);

    [Fact]
    public async Task Each_query_has_its_own_type_of_answer_and_cannot_change_the_state()
    {
        await Typed.SubmitAsync(new("apples", 3));
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => Typed.QueryAsync(new Stock.Steal("apples")));

        Assert.Contains("the query Steal failed: a query cannot change the state", e.Message, StringComparison.Ordinal);
        Assert.Equal(3, await Typed.QueryAsync(new Stock.CountOf("apples"), CancellationToken.None));
        Assert.Equal(["apples"], await Typed.QueryAsync(new Stock.Items()));
    }

    [Fact]
    public async Task A_client_needs_only_the_name_of_a_query_and_an_unknown_name_is_refused()
    {
        await Typed.SubmitAsync(new("apples", 3));
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => Typed.QueryAsync(new Count()));

        Assert.Equal(3, await Typed.QueryAsync(new CountOf("apples")));
        Assert.Contains("the query Count failed: Stock does not know this query: implement IAnswers", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_in_the_log_is_refused_as_by_the_released_programs()
    {
        var reply = await _group.TrySubmitAsync(QueryKind.Encode(new Stock.Items(), Stock.Codec));
        Assert.StartsWith(MachineCall.UnknownCommand.Text, reply.Error, StringComparison.Ordinal);
    }

    [Fact]
    public Task Any_other_bytes_are_refused_as_a_query() => Gen.Byte.Array[0, 20].SampleAsync(async bytes =>
    {
        var reply = await new AppliedGroup(new Stock()).TryQueryAsync((byte[])[(byte)TypedRequest.Query, .. bytes]);
        Assert.Equal(Outcome.Failed, reply.Outcome);
    });

    private sealed record CountOf(string ItemName) : IQuery<long>;

    private sealed record Count : IQuery<long>;
}
