using System.Runtime.Serialization;
using System.Text;
using Actors.EntityRuntime;
using Actors.Hosting;
using Actors.Hosting.NamedTypes;
using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Wire;
using Akka.Actor;
using Akka.Cluster.Sharding;
using CsCheck;

namespace Actors.Application.Tests.Durable;

/// <summary>A request is repeated with its token by another release of the application.</summary>
public sealed class EntityTokenTests : NotebookTest
{
    private const string FirstRelease = """{"Cents":100}""";
    private const string ThisRelease = """{"Cents":100,"Memo":null,"Currency":"EUR"}""";

    [Fact, Gate]
    public async Task A_member_with_its_default_value_is_the_same_request_in_both_directions()
    {
        await StartAsync<Till>();

        await SendAsync(AttemptOf(FirstRelease, "older first"));
        Assert.Equal(100, await Book().Ask(new Pay(100), "older first"));

        Assert.Equal(200, await Book().Ask(new Pay(100), "newer first"));
        var repeated = await SendAsync(AttemptOf(FirstRelease, "newer first"));
        Assert.Equal(200L, HostParts.Of(App.System).Entities.Messages.Read(repeated.Payload));
        Assert.Equal(200, await Book().Ask(new Pay(0)));
    }

    [Fact, Gate]
    public async Task Another_request_is_refused_but_may_have_counted()
    {
        await StartAsync<Till>();
        await Book().Ask(new Pay(100), "order");

        foreach (var other in (Pay[])[new(101), new(100, Memo: ""), new(100, Currency: "USD"), new(100, Currency: null)])
        {
            var reuse = await Assert.ThrowsAsync<OperationFailedException>(() => Book().Ask(other, "order"));
            Assert.Equal((Outcome.TokenReused, false), (reuse.Outcome, reuse.NotApplied));
        }

        // Only its caller knows that this member has another value than its default.
        var ofNextRelease = AttemptOf("""{"Cents":100,"Tip":5}""", "order") with { CanonicalFingerprint = 17 };
        Assert.Equal(Outcome.TokenReused, (await SendAsync(ofNextRelease)).Outcome);
        Assert.Equal(100, await Book().Ask(new Pay(0)));
    }

    [Fact, Gate]
    public async Task A_token_answers_only_the_context_that_has_used_it()
    {
        await StartAsync<Till>();
        await PayAsync("ann");

        foreach (var other in (string?[])["bob", null])
            Assert.Equal(Outcome.TokenReused, (await Assert.ThrowsAsync<OperationFailedException>(() => PayAsync(other))).Outcome);
        Assert.Equal(100, await PayAsync("ann"));

        async Task<long> PayAsync(string? user)
        {
            using var context = CallerContext.Of("user", user).Enter();
            return await Book().Ask(new Pay(100), "order");
        }
    }

    [Fact, Gate]
    public async Task A_request_far_over_the_limit_is_refused_without_a_copy()
    {
        await StartAsync<Till>();
        await Book().Ask(new Pay(0));
        var request = new Pay(1, Memo: new string('"', 10_000_000));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var ask = Book().Ask(request);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1_000_000);
        Assert.StartsWith("Pay has over 126000 bytes", (await Assert.ThrowsAsync<SerializationException>(() => ask)).Message);
    }

    [Fact, Gate]
    public async Task A_receipt_with_only_the_hash_of_the_payload_stays_valid()
    {
        await StartAsync<Till>();
        var first = await SendAsync(AttemptOf(ThisRelease, "order") with { NeedsReceipt = false });

        Assert.Null(first.CanonicalFingerprint);
        Assert.Equal(100, await Book().Ask(new Pay(100), "order"));
        await Assert.ThrowsAsync<OperationFailedException>(() => Book().Ask(new Pay(101), "order"));
    }

    [Fact, Gate]
    public async Task A_request_stays_the_same_when_its_declared_name_replaces_the_name_of_its_class()
    {
        await StartAsync<Till>(app =>
        {
            app.RestrictRemoting = false;
            app.RequireNames = false;
            app.ConfigureNamedTypes(names => names.ReadOnly = true);
        });
        var oldForm = HostParts.Of(App.System).Entities.Messages.Write(new Pay(100));
        await Book().Ask(new Pay(100), "order");

        await StartAsync<Till>();

        Assert.NotEqual(NamedTypeSerializer.Id, new ByteReader(oldForm).Int32());
        Assert.Equal(100, await Book().Ask(new Pay(100), "order"));
    }

    [Fact]
    public void The_canonical_fingerprint_and_a_transient_failure_travel() => Gen.Long.Nullable().Select(Gen.Bool).Sample((hash, flag) =>
    {
        var request = EntityRequest.Decode(new EntityRequest { CanonicalFingerprint = hash }.Encode());
        var answer = EntityAnswer.Decode(new EntityAnswer { CanonicalFingerprint = hash, IsTransient = flag }.Encode());

        Assert.Equal((hash, hash, flag), (request.CanonicalFingerprint, answer.CanonicalFingerprint, answer.IsTransient));
    });

    /// <summary>As a caller of 0.4.0 sends it.</summary>
    private static EntityRequest AttemptOf(string json, string token)
    {
        var payload = new ByteWriter();
        PayloadCodec.WritePayloadHeader(payload, NamedTypeSerializer.Id, "till-pay");
        payload.Raw(Encoding.UTF8.GetBytes(json));
        return new EntityRequest { Id = RequestId.OfToken(Encoding.UTF8.GetBytes(token)), Payload = payload.Memory, NeedsReceipt = true };
    }

    private Task<EntityAnswer> SendAsync(EntityRequest attempt) =>
        App.Get<Entities<Till>>().Region.Ask<EntityAnswer>(new ShardingEnvelope("ann", attempt));

    [Name("till-pay")]
    internal sealed record Pay(long Cents, string? Memo = null, string? Currency = "EUR") : IRequest<long>;

    [Name("till-paid")]
    internal sealed record Paid(long Cents);

    private sealed class Till : Entity<long>, IHandles<Pay, long>
    {
        public long Handle(Pay request)
        {
            Record(new Paid(request.Cents));
            return State;
        }

        protected override long Apply(long state, object change) => state + ((Paid)change).Cents;
    }
}
