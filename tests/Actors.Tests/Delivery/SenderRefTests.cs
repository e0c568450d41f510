using Actors.Delivery;
using Akka.Actor;

namespace Actors.Tests.DeliveryTests;

/// <summary>The ref that <see cref="ReliableDelivery.Sender"/> returns, in a real actor system.</summary>
public sealed class SenderRefTests : IDisposable
{
    private const string Receiver = "akka://shop/user/orders";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);
    private static readonly DeliverySettings Settings = new() { Level = AckLevel.Delivered };

    private readonly ActorSystem _system = ActorSystem.Create("shop", ActorsConfig.Default);

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_arrives_with_its_own_bytes_after_its_ask_has_timed_out(bool isBare)
    {
        using var reused = new ManualResetEventSlim();
        var arrived = new TaskCompletionSource<object>(TaskCreationOptions.RunContinuationsAsynchronously);
        var delivery = new ReliableDelivery(_system);
        delivery.Receiver("orders", _system.ActorOf(Props.Create(() => new Clerk(arrived))), PayloadCodec.Bytes);
        var sender = delivery.Sender("desk", Receiver, PayloadCodec.Of<byte[]>(EncodeLate, payload => payload.ToArray()), Settings);
        byte[] buffer = [1];

        await Assert.ThrowsAsync<AskTimeoutException>(() => sender.Ask(isBare ? buffer : new Send(buffer), TimeSpan.FromMilliseconds(1)));
        Array.Clear(buffer);
        reused.Set();

        Assert.Equal([1], (byte[])await arrived.Task.WaitAsync(Limit));

        ReadOnlyMemory<byte> EncodeLate(byte[] message)
        {
            reused.Wait(Limit);
            return message;
        }
    }

    [Fact, Gate]
    public async Task A_sender_is_found_watched_and_stopped_like_any_actor()
    {
        var delivery = new ReliableDelivery(_system);
        var sender = delivery.Sender("desk", Receiver, PayloadCodec.Bytes, Settings);
        using var watcher = Akka.Actor.Inbox.Create(_system);
        watcher.Watch(sender);
        Assert.Equal(sender, await _system.ActorSelection(sender.Path).ResolveOne(Limit));

        _system.Stop(sender);

        Assert.Equal(sender, Assert.IsType<Terminated>(await watcher.ReceiveAsync(Limit)).ActorRef);
        Assert.True(await delivery.Sender("other", Receiver, PayloadCodec.Bytes, Settings).GracefulStop(Limit));
    }

    [Fact]
    public void A_slice_of_a_buffer_keeps_its_bytes_and_its_type()
    {
        byte[] buffer = [1, 2, 3];
        object[] slices = [new ReadOnlyMemory<byte>(buffer, 0, 1), buffer.AsMemory(1, 1), new ArraySegment<byte>(buffer, 2, 1)];

        var copies = Array.ConvertAll(slices, MessageBytes.Copy);
        Array.Clear(buffer);

        Assert.Equal([1], Assert.IsType<ReadOnlyMemory<byte>>(copies[0]).ToArray());
        Assert.Equal([2], Assert.IsType<Memory<byte>>(copies[1]).ToArray());
        Assert.Equal([3], Assert.IsType<ArraySegment<byte>>(copies[2]).ToArray());
    }

    public void Dispose() => _system.Dispose();

    private sealed class Clerk(TaskCompletionSource<object> arrived) : UntypedActor
    {
        protected override void OnReceive(object message) => arrived.TrySetResult(message);
    }
}
