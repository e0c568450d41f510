using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

/// <summary>A command is repeated with its token after a release has added members to it.</summary>
public sealed class TokenAcrossReleasesTests
{
    private static readonly IValueCodec Codec = LosslessJson.For(null);

    // Task.Run leaves the test's synchronization context, so that tasks continue on the simulation's thread.
    [Fact]
    public Task A_repetition_with_added_members_at_their_defaults_gets_the_first_reply() => Task.Run(() =>
    {
        using var customers = new Customers(() => new Till());
        var keyspace = customers.Cluster["n1"].Node.Replication.Keyspace("customers");
        var older = new TypedKeyspace<FirstPay, long>(keyspace).Of("ann");
        var newer = new TypedKeyspace<Pay, long>(keyspace).Of("ann");
        customers.Cluster.Await(older.SubmitAsync(new FirstPay(100), "order"));

        Assert.Equal(100, customers.Cluster.Await(newer.SubmitAsync(new Pay(100), "order")));
        foreach (var other in (Pay[])[new(101), new(100, Currency: "USD"), new(100, Memo: "")])
        {
            var reuse = Assert.Throws<OperationFailedException>(() => customers.Cluster.Await(newer.SubmitAsync(other, "order")));
            Assert.Equal((Outcome.TokenReused, false), (reuse.Outcome, reuse.NotApplied));
            Assert.Contains("may have been applied", reuse.Message);
        }

        Assert.Equal(101, customers.Cluster.Await(newer.SubmitAsync(new Pay(1))));
    });

    [Fact]
    public void Each_earlier_form_is_another_text_of_the_same_command() =>
        Gen.Bool.Array[4].Sample(isSet =>
        {
            var command = new Pay(isSet[0] ? 100 : 0, isSet[1] ? "tea" : null, IsGift: isSet[2], isSet[3] ? "USD" : "EUR");
            var atDefault = isSet.Count(each => !each);

            var forms = EarlierForms.Of(command, Codec);

            Assert.Equal((1 << atDefault) - 1, forms.Select(Encoding.UTF8.GetString).Distinct().Count());
            Assert.All(forms, form => Assert.Equal(command, Codec.Decode<Pay>(form)));
        });

    [Fact]
    public void A_large_command_has_few_forms_and_none_lacks_a_required_member()
    {
        var forms = EarlierForms.Of(new Large { Needed = 0 }, Codec).ConvertAll(Encoding.UTF8.GetString);

        Assert.InRange(forms.Count, 6, EarlierForms.Max);
        Assert.All(forms, form => Assert.Contains(nameof(Large.Needed), form));
    }

    private sealed record FirstPay(long Cents, bool IsGift = false);

    private sealed record Pay(long Cents, string? Memo = null, bool IsGift = false, string Currency = "EUR");

    private sealed record Large(int A = 0, int B = 0, int C = 0, int D = 0, int E = 0, int F = 0)
    {
        public required int Needed { get; init; }
    }

    private sealed class Till : StateMachine<Pay, long>
    {
        protected override long Apply(Pay command) => Counter("cents").Add(command.Cents);
    }
}
