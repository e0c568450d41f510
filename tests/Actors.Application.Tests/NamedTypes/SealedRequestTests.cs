using Actors.EntityRuntime;

namespace Actors.Application.Tests.Upgrading;

public sealed class SealedRequestTests
{
    private static readonly EntityRequest Call = new() { Payload = "my password"u8.ToArray(), TokenKey = SealedRequest.KeyOf("token"u8) };

    [Fact]
    public void A_receipt_shows_neither_its_request_nor_the_key_and_a_repetition_reads_the_request()
    {
        var lineage = new RequestLineage(Sent: 1, Handled: 2, Former: [3]) { Sealed = SealedRequest.Of(Call) };
        var receipt = new EntityAnswer { Lineage = lineage }.Encode();

        Assert.Equal(-1, receipt.Span.IndexOf("password"u8));
        Assert.Equal(-1, Persistence.EntityStore.RequestId.OfToken("token"u8).Encode().IndexOf(Call.TokenKey.Span));
        var read = EntityAnswer.Decode(receipt).Lineage!;
        Assert.Equal(Call.Payload.ToArray(), SealedRequest.Open(read.Sealed, EntityRequest.Decode(Call.Encode())));
        Assert.Equal([3], read.Former);
    }

    [Fact]
    public void A_large_request_and_one_without_a_key_leave_no_copy()
    {
        Assert.Empty(SealedRequest.Of(Call with { Payload = new byte[1_025] }));
        Assert.Empty(SealedRequest.Of(Call with { TokenKey = default }));
    }
}
