using Actors.Delivery;
using Actors.Membership;
using Akka.Actor;

namespace Actors.Swarms;

/// <summary>The scene of a reliable link on a network that loses messages.</summary>
internal static class LinkScene
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1);
    private static readonly NodeId From = new("desk"), To = new("shop");

    public static Scene Lossy { get; } = new("reliable-link", "The network loses the message 'a', and the acknowledgement of 'b': the sender repeats both, and the receiver delivers each once.", Play);

    private static void Play(RunRecording recording)
    {
        using var simulation = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default, Recording = recording });
        simulation.Network.Faults = new LinkFaults { MinDelay = Latency, MaxDelay = Latency };
        var settings = new DeliverySettings();
        simulation.AddNode(To.Value, node => node.ActorOf(DeliveryReceiver.Props("orders", node.ActorOf(Props.Create<Consumer>(simulation), "consumer"), PayloadCodec.Text, settings, Of(node)), "orders"));
        var sender = simulation.AddNode(From.Value, node => node.ActorOf(DeliverySender.Props(From, $"{To}/orders", PayloadCodec.Text, settings, Of(node)), "link"));
        Send("opens the link");

        recording.Cut();
        simulation.After(Latency / 2, simulation.Network.CutOneWay(From, To).End);
        Send("a");
        simulation.After(2 * Latency, simulation.Network.CutOneWay(To, From).End);
        Send("b");
        (recording.Shown, recording.ShowsTexts) = ([To.Value, From.Value], true);

        void Send(string text)
        {
            sender.Actor("link").Tell(text, ActorRefs.NoSender);
            simulation.RunFor(Rest);
        }

        static DeliveryEnvironment Of(SimNodeContext node) => new(node.Peers, node.Clock, node.Random);
    }

    private sealed class Consumer(Simulation simulation) : UntypedActor
    {
        protected override void OnReceive(object message) => simulation.Record(To, $"delivers '{message}'");
    }
}
