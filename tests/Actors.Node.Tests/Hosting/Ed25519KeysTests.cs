using Actors.Broadcast;
using Actors.Hosting;
using Actors.Membership;
using Actors.Node;
using Akka.Configuration;
using CsCheck;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.BroadcastTests;

/// <summary>Key files, and authenticated links with the real cryptography.</summary>
public sealed class Ed25519KeysTests : IDisposable
{
    private static readonly GroupId Group = new("g");

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-keys-").FullName;

    public Ed25519KeysTests() => new DevelopmentCertificates(_folder).CreateMemberKeys(["n1", "n2", "n3"]);

    [Fact]
    public void An_envelope_opens_only_unchanged_and_only_at_the_run_that_it_was_sent_to()
    {
        var (one, two, three, twoAgain) = (Links(1), Links(2), Links(3), Links(2));
        Assert.True(one.Accept(two.Offer) && two.Accept(one.Offer) && three.Accept(one.Offer) && twoAgain.Accept(one.Offer));
        var message = new Repeat(Group, one.Offer.From, two.Offer.From, 7);

        var envelope = one.Seal(N(2), Authenticated.ContentOf(message))!;

        Assert.Equal(message, two.Open(envelope));
        Assert.Null(three.Open(envelope));
        Assert.Null(twoAgain.Open(envelope));
        Assert.Null(one.Open(envelope with { From = two.Offer.From }));
        Assert.Null(two.Open(envelope with { Content = Authenticated.ContentOf(message with { After = 8 }) }));
        Assert.Null(two.Open(one.Seal(N(2), Authenticated.ContentOf(message with { From = three.Offer.From }))!));
        Gen.Byte.Array[0, 40].Sample(bytes => two.Open(one.Seal(N(2), bytes)!) is null);
    }

    [Fact]
    public void A_changed_offer_and_an_unusable_key_are_refused()
    {
        var (links, offer) = (Links(1), Links(2).Offer);

        Assert.False(links.Accept(offer with { From = new ParticipantId(N(3), 1) }));
        Assert.False(links.Accept(offer with { From = new ParticipantId(N(2), 2) }));
        Assert.False(links.Accept(offer with { Group = new GroupId("other") }));
        Assert.False(links.Accept(offer with { PublicKey = Links(2).Offer.PublicKey }));
        Gen.Byte.Array[0, 70].Sample(bytes => !links.Accept(offer with { Signature = bytes }));
        Assert.All([0, 31, 32], length => Assert.Null(Load(1).BeginExchange().Agree(new byte[length])));
    }

    [Theory]
    [InlineData(null, "n2.ed25519.pub", "n2.ed25519.pub does not exist: 'actors certs keys")]
    [InlineData("n1.ed25519.pub", "n1.ed25519", "n1.ed25519 is not a private Ed25519 key")]
    [InlineData("n2.ed25519", "n1.ed25519", "n1.ed25519.pub is not the public key of n1.ed25519")]
    [InlineData("n2.ed25519.pub", "n3.ed25519.pub", "n2 and n3 have the same key")]
    public void A_wrong_file_is_named(string? source, string file, string line)
    {
        File.Delete(Path.Combine(_folder, file));
        if (source is not null)
            File.Copy(Path.Combine(_folder, source), Path.Combine(_folder, file));

        Assert.Contains(line, Assert.Throws<ConfigurationException>(() => Load(1)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_existing_key_is_not_replaced() => Assert.Throws<IOException>(() => new DevelopmentCertificates(_folder).CreateMemberKeys(["n4", "n1"]));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Ed25519Keys Load(int node) => Ed25519Keys.Load(_folder, N(node), [N(1), N(2), N(3)]);

    private AuthenticatedLinks Links(int node) => new(Group, new ParticipantId(N(node), 1), Load(node));
}
