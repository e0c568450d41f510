using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Dispatch.SysMsg;
using Akka.Serialization;

namespace Actors.Tests.HostingTests;

/// <summary>Messages that name a type, as Akka.Remote passes them to the serializers of a node.</summary>
public sealed class CheckedSerializersTests() : RealTimeTest(Loopback.Node)
{
    public static TheoryData<object> Exceptions => new(
        new Status.Failure(new Friend()),
        new Status.Failure(new InvalidOperationException("outside", new Friend())),
        new Recreate(new Friend()),
        new Resume(new Friend()),
        new Failed(ActorRefs.Nobody, new Friend(), 1));

    [Fact, Gate]
    public void A_type_that_is_not_a_Protobuf_message_is_not_created()
    {
        Assert.Throws<SerializationException>(() => Sys.Serialization.Deserialize([], 2, typeof(Gadget).AssemblyQualifiedName));

        Assert.False(Gadget.WasCreated);
    }

    [Theory, Gate]
    [MemberData(nameof(Exceptions))]
    public void A_type_that_is_not_an_exception_is_not_created_as_one(object message)
    {
        var (bytes, serializer, manifest) = Serialize(message);
        var crafted = Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(bytes).Replace("+" + nameof(Friend), "+" + nameof(Gadget), StringComparison.Ordinal));
        Assert.NotEqual(bytes, crafted);

        Assert.Throws<SerializationException>(() => Sys.Serialization.Deserialize(crafted, serializer, manifest));

        Assert.False(Gadget.WasCreated);
    }

    [Fact]
    public void Exceptions_arrive_as_they_were_sent()
    {
        var (bytes, serializer, manifest) = Serialize(new Recreate(new InvalidOperationException("outside", new TimeoutException("inside"))));

        var cause = Assert.IsType<InvalidOperationException>(Assert.IsType<Recreate>(Sys.Serialization.Deserialize(bytes, serializer, manifest)).Cause);

        Assert.Equal(("outside", "inside"), (cause.Message, Assert.IsType<TimeoutException>(cause.InnerException).Message));
    }

    private (byte[] Bytes, int Serializer, string Manifest) Serialize(object message)
    {
        var serializer = Sys.Serialization.FindSerializerFor(message);
        return (Sys.Serialization.Serialize(message), serializer.Identifier, Serialization.ManifestFor(serializer, message));
    }

    private sealed class Friend : Exception;

    /// <summary>Its name is as long as that of <see cref="Friend"/>.</summary>
    private sealed class Gadget
    {
        public Gadget() => WasCreated = true;

        private Gadget(SerializationInfo info, StreamingContext context) => WasCreated = info is not null || context.Context is null;

        public static bool WasCreated { get; private set; }
    }
}
