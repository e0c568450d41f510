using Actors.Broadcast;
using Actors.Membership;

namespace Actors.Swarms;

/// <summary>The scenes of Bracha's broadcast among four members, of which n1 sends.</summary>
internal static class ByzantineScenes
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(30);
    private static readonly NodeId N1 = new("n1"), N2 = new("n2"), N3 = new("n3"), N4 = new("n4");

    public static IReadOnlyList<Scene> All { get; } =
    [
        Of("byzantine", "No fault: the body, a round of echoes and a round of readies.", [], (_, group, _) => group.Broadcast(N1)),
        Of("byzantine-sender-crashes", "The sender crashes after two sends: two echoes are too few, so no member delivers.", [], (simulation, group, _) =>
        {
            var sends = 0;
            group.Sent = _ =>
            {
                if (++sends == 2)
                    simulation.Node(N1).Crash();
            };
            group.Broadcast(N1);
        }),
        Of("byzantine-lost-message", "The body for n4 is lost: n4 learns its hash from the votes, and fetches it.", [], (simulation, group, _) =>
        {
            simulation.After(Latency / 2, simulation.Network.CutOneWay(N1, N4).End);
            group.Broadcast(N1);
        }),
        Of("byzantine-sender-lies", "The sender tells n4 'no' and the others 'yes': all three deliver 'yes'.", [N1], (_, _, liars) => Equivocate(liars)),
        Of("byzantine-too-many-liars", "Two of four members lie, which is one too many: n3 delivers 'yes' and n4 delivers 'no'.", [N1, N2], (_, _, liars) => Equivocate(liars)),
    ];

    private static void Equivocate(Conspiracy liars) => liars.Equivocate(liars.Liars[0], node => node == N4 ? "no" : "yes");

    private static Scene Of(string name, string title, NodeId[] lying, Action<Simulation, SimBroadcast, Conspiracy> play) => new(name, title, recording =>
    {
        var wiring = new SimBroadcastOptions();
        using var simulation = new Simulation(1, wiring.Apply(new SimulationOptions { Recording = recording }));
        simulation.Network.Faults = new LinkFaults { MinDelay = Latency, MaxDelay = Latency };
        wiring.Liars = new Conspiracy(simulation, lying);
        var group = new SimBroadcast(simulation, new BroadcastSettings { Id = new GroupId("scene"), Members = [N1, N2, N3, N4], Spec = new BroadcastSpec(faults: FaultModel.Byzantine) }, wiring);
        simulation.RunFor(TimeSpan.FromSeconds(2.2));
        recording.Cut();
        play(simulation, group, wiring.Liars);
        try
        {
            simulation.RunUntil(() => group.Checker.Deliveries == 4 - lying.Length || simulation.Now > TimeSpan.FromSeconds(2.9), TimeSpan.FromSeconds(2));
        }
        catch (SimulationFailedException) when (lying.Length > 1)
        {
            // The broken property is the subject of this scene. The recording has it.
        }

        var asksAgain = recording.Messages.Where(sent => sent.Message is Repeat).Select(sent => sent.At).Append(long.MaxValue).Min();
        // A vote that travels beside another message would hide its arrow.
        recording.Keep(sent => sent.Message is Data or Pull || (sent.Message is VoteMessage && sent.At < asksAgain));
        var arrows = recording.Messages.OrderBy(sent => sent.Message switch { Echo => 2, Ready => 1, _ => 0 }).DistinctBy(sent => (sent.At, sent.FromNode, sent.ToNode)).ToList();
        recording.Keep(arrows.Contains);
        (recording.Shown, recording.ShowsTexts) = ([.. group.Nodes.Select(node => node.Value)], lying.Length > 0);
    });
}
