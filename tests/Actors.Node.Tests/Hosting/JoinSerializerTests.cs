using Actors.Hosting.Joining;
using Actors.Membership;
using Actors.Wire;
using Akka.Actor;
using CsCheck;

namespace Actors.Tests.HostingTests;

public sealed class JoinSerializerTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("joining");
    private readonly JoinSerializer _serializer;

    public JoinSerializerTests() => _serializer = new JoinSerializer((ExtendedActorSystem)_system);

    [Fact]
    public void A_message_is_equal_after_encoding_and_decoding() => Messages.Sample(message =>
        Assert.Equal(message, _serializer.FromBinary(_serializer.ToBinary(message), _serializer.Manifest(message))));

    [Fact, Gate]
    public void A_truncated_message_is_refused() => Messages.Sample(message =>
    {
        var bytes = _serializer.ToBinary(message);
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<MalformedException>(() => _serializer.FromBinary(bytes[..length], _serializer.Manifest(message)));
    });

    [Fact]
    public void An_unknown_manifest_is_refused() => Assert.Throws<MalformedException>(() =>
        _serializer.FromBinary(_serializer.ToBinary(new JoinQuestion(new NodeId("n1"), default, true)), "X"));

    public void Dispose() => _system.Dispose();

    private static Gen<JoinMessage> Messages =>
        Gen.Select(Gen.Int[1, 99], Gen.Long, Gen.String, Gen.Bool, Gen.Bool, (node, ticks, cluster, flag, isQuestion) => isQuestion
            ? (JoinMessage)new JoinQuestion(new NodeId($"n{node}"), new TimeSpan(ticks), flag)
            : new JoinAnswer(new NodeId($"n{node}"), new TimeSpan(ticks), cluster.Where(char.IsAscii).Aggregate("", (text, c) => text + c), flag));
}
