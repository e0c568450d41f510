using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.TestKit;
using Actors.Tests.SimulationTests;
using Akka.Actor;

namespace Actors.Tests.ReplicationTests;

/// <summary>The client of a group alone, with a replica that answers as the test wants.</summary>
public sealed class GroupClientTests
{
    private static readonly GroupId Group = new("g");
    private static readonly NodeId Node = new("n1");
    private static readonly LogPosition Session = new(new Epoch(1), 2);

    /// <summary>Found by seed 17 of the swarm: each refusal of the older of two copies caused another copy, so the client sent copies forever.</summary>
    [Fact]
    public void A_refusal_of_an_earlier_copy_causes_no_further_copy_while_a_later_one_is_on_its_way()
    {
        var requests = new List<Requests>();
        var answer = Run((context, m) =>
        {
            requests.Add(m);
            if (requests.Count < 2)
                return;
            foreach (var request in requests.TakeLast(requests.Count == 2 ? 2 : 1))
                context.Peers.Client(request.ReplyTo).Tell(new Redirect(Group, Node, default, request.Number, NoQuorum: true), ActorRefs.NoSender);
        }, complete => new Query(new byte[1], ReadMode.Barrier, null, complete));

        Assert.Equal(Outcome.Unavailable, answer.Outcome);
        Assert.Equal(2, requests.Count);
    }

    /// <summary>Found by seed 171 of the directed swarm: when a new run could not say whether an earlier one had ordered a command, the client asked the earlier run again, forever and without a pause.</summary>
    [Fact]
    public void A_client_learns_the_run_of_a_replica_even_when_the_replica_cannot_serve()
    {
        var commands = new List<Requests>();
        var answer = Run((context, m) =>
        {
            if (m.Items[0].Kind is RequestKind.Register)
            {
                Reply(context, m, Registered(m), run: 7);
                return;
            }

            commands.Add(m);
            context.Peers.Client(m.ReplyTo).Tell(new Redirect(Group, Node, default, m.Run == 8 ? m.Number : 0, NoQuorum: true) { Run = 8 }, ActorRefs.NoSender);
        }, Command);

        Assert.Equal(Outcome.Unknown, answer.Outcome);
        Assert.Equal([7L, 8], commands.Select(m => m.Run));
    }

    [Theory]
    [InlineData(0, Outcome.Overloaded)]     // the first copy named no run, so no replica can have ordered it
    [InlineData(7, Outcome.Unknown)]        // the first copy named a run that has ended, and its result can no longer be known
    public void A_command_is_sent_again_at_once_for_the_run_that_the_replica_names_and_a_refusal_is_certain_unless_an_earlier_run_may_have_ordered_it(long run, Outcome outcome)
    {
        var commands = new List<Requests>();
        var answer = Run((context, m) =>
        {
            if (m.Items[0].Kind is RequestKind.Register)
            {
                Reply(context, m, Registered(m), run);
                return;
            }

            commands.Add(m);
            if (m.Run != 8)
                context.Peers.Client(m.ReplyTo).Tell(new Redirect(Group, Node, Node, m.Run == 0 ? m.Number : 0, false) { Run = 8 }, ActorRefs.NoSender);
            else
                Reply(context, m, new Reply(RequestKind.Command, 1, Session, 0, new Applied(Outcome.Overloaded, default, 0, "full")), run: 8);
        }, Command);

        Assert.Equal(outcome, answer.Outcome);
        Assert.Equal([run, 8], commands.Take(2).Select(m => m.Run));
    }

    /// <summary>Found by the swarm when it began to choose time-outs: a client asked only a dead node as long as each call expired before it was sent again.</summary>
    [Fact]
    public void A_client_leaves_a_node_that_does_not_answer_even_when_its_calls_expire_before_they_are_sent_again()
    {
        using var sim = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default });
        var living = new NodeId("n2");
        sim.AddNode(Node.Value, _ => { });
        sim.AddNode(living.Value, context => context.Act("replica-g", (_, message) =>
        {
            if (message is Requests m)
                Reply(context, m, m.Items[0].Kind is RequestKind.Register ? Registered(m) : new Reply(RequestKind.Command, m.Items[0].Sequence, Session, 0, new Applied(Outcome.Ok, default, 3, "")), run: 1);
        }));
        var outcomes = new List<Outcome>();
        sim.AddNode("outside", context =>
        {
            var client = context.ActorOf(GroupClient.Props(Group, [Node, living], default, context.Peers, context.Clock, new ClientSettings()), "client");
            Ask();

            void Ask() => client.Tell(new Submit(new byte[1], default, TestActors.Ms(100), reply =>
            {
                outcomes.Add(reply.Outcome);
                context.After(TestActors.Ms(10), Ask);
            }), ActorRefs.NoSender);
        });
        sim.RunFor(TestActors.Seconds(2));

        Assert.Equal(Outcome.Ok, outcomes[^1]);
    }

    /// <summary>Found by seed 771 of the chain swarm: each read that had expired at a dead node drove the client away from the living one, and commands never reached it.</summary>
    [Fact]
    public void A_client_stays_at_the_node_that_answers_while_earlier_reads_expire()
    {
        using var sim = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default });
        var dead = Enumerable.Range(2, 4).Select(i => new NodeId($"n{i}")).ToList();
        dead.ForEach(node => sim.AddNode(node.Value, _ => { }));
        sim.AddNode(Node.Value, context => context.Act("replica-g", (_, message) =>
        {
            if (message is not Requests m)
                return;
            foreach (var read in m.Items)
                Reply(context, m, new Reply(read.Kind, read.Sequence, LogPosition.Zero, 0, new Applied(Outcome.Ok, default, 3, "")), run: 1);
        }));
        var outcomes = new List<Outcome>();
        sim.AddNode("outside", context =>
        {
            var client = context.ActorOf(GroupClient.Props(Group, [.. dead, Node], default, context.Peers, context.Clock, new ClientSettings()), "client");
            Ask();

            void Ask()
            {
                client.Tell(new Query(new byte[1], ReadMode.Barrier, TestActors.Ms(300), reply => outcomes.Add(reply.Outcome)), ActorRefs.NoSender);
                context.After(TestActors.Ms(100), Ask);
            }
        });
        sim.RunFor(TestActors.Seconds(10));

        Assert.True(outcomes[^50..].TrueForAll(outcome => outcome is Outcome.Ok), string.Join(' ', outcomes));
    }

    [Fact]
    public void The_calls_of_a_busy_client_travel_in_two_halves()
    {
        using var story = new Story(3).Begin();
        var (at, sizes) = (story.Backup, new List<int>());
        story.Messages = message =>
        {
            if (message is Requests m)
                sizes.Add(m.Items.Count);
        };
        Enumerable.Range(0, 100).Select(_ => story.Increment(at, "n")).ToList().ForEach(answer => story.Ended(answer));

        story.Node(story.Primary).Disk.Stall(TestActors.Ms(100));
        sizes.Clear();
        for (var i = 0; i <= 100; i++)
        {
            story.Increment(at, "n");
            story.Simulation.RunFor(TimeSpan.FromMicroseconds(100));
        }

        Assert.Equal([1, 50, 50], sizes);
    }

    [Theory, Gate]
    [InlineData(1, false, 1)]
    [InlineData(61, false, 5)]
    [InlineData(61, true, 5)]
    public void Writes_gather_in_spite_of_slow_answers_until_none_was_fast_for_a_minute(int slowSeconds, bool hasFastReads, int messages)
    {
        using var story = new Story(3, s => s with { WaitForSlowDisks = true }).Begin();
        var (at, sent) = (story.Backup, 0);
        story.Ended(story.Increment(at, "n"));
        for (var end = story.Simulation.Now + TestActors.Seconds(slowSeconds); story.Simulation.Now < end;)
        {
            story.Node(at).Disk.Stall(TestActors.Ms(35));
            story.Ended(story.Increment(at, "n"));
            if (hasFastReads)
                story.Ended(story.Get(at, "n"));
        }

        story.Messages = message => sent += message is Requests ? 1 : 0;
        story.Node(at).Disk.Stall(TestActors.Ms(35));
        for (var i = 0; i < 5; i++)
        {
            story.Increment(at, "n");
            story.Simulation.RunFor(TestActors.Ms(2));
        }

        Assert.Equal(messages, sent);
    }

    [Theory]
    [InlineData(1, 0.3, 1)]
    [InlineData(1, 2, 5)]
    [InlineData(40, 0.3, 5)]
    public void Stale_reads_gather_only_for_a_moment_and_when_their_replica_is_near(int roundTripMs, double pauseMs, int messages)
    {
        var answers = new Queue<Action>();
        using var sim = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default });
        sim.AddNode(Node.Value, context =>
        {
            var first = new Reply(RequestKind.StaleRead, 1, default, 0, new Applied(Outcome.Ok, default, 2, ""));
            context.Act("replica-g", (_, message) => answers.Enqueue(() => Reply(context, (Requests)message, first, run: 1)));
            context.ActorOf(GroupClient.Props(Group, [Node], default, context.Peers, context.Clock, new ClientSettings()), "client");
        });
        sim.RunFor(TestActors.Ms(1));
        ReadAndWait(roundTripMs);
        answers.Dequeue()();

        for (var i = 0; i < 5; i++)
            ReadAndWait(pauseMs);
        Assert.Equal(messages, answers.Count);

        void ReadAndWait(double ms)
        {
            sim.Node(Node).Actor("client").Tell(new Query(default, ReadMode.Stale, null, _ => { }), ActorRefs.NoSender);
            sim.RunFor(TimeSpan.FromMilliseconds(ms));
        }
    }

    [Theory]
    [InlineData("g", new[] { 1, 16, 16 })]
    [InlineData("g.s1", new[] { 1 })]
    public void The_client_of_a_shard_gathers_more_calls_and_sends_all_that_follow_an_answer(string name, int[] before)
    {
        var (group, answers, answered) = (new GroupId(name), new Queue<(int Calls, Action Send)>(), 0);
        using var sim = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default });
        sim.AddNode(Node.Value, context =>
        {
            context.Act($"replica-{name}", (_, message) =>
            {
                var (m, ok) = ((Requests)message, new Applied(Outcome.Ok, default, 2, ""));
                var replies = new Replies(group, Node, m.Number, [.. m.Items.Select(r => new Reply(r.Kind, r.Sequence, default, 0, ok))]);
                answers.Enqueue((m.Items.Count, () => context.Peers.Client(m.ReplyTo).Tell(replies, ActorRefs.NoSender)));
            });
            context.ActorOf(GroupClient.Props(group, [Node], default, context.Peers, context.Clock, new ClientSettings()), "client");
        });
        sim.RunFor(TestActors.Ms(1));
        for (var i = 0; i < 40; i++)
        {
            Read(times: 3);
            sim.RunFor(TimeSpan.FromMicroseconds(40));
        }

        Assert.Equal(before, answers.Select(answer => answer.Calls));
        for (; answers.TryDequeue(out var answer); sim.RunFor(TestActors.Ms(1)))
            answer.Send();
        Assert.Equal(120, answered);

        void Read(int times) => sim.Node(Node).Actor("client").Tell(
            new Query(default, ReadMode.Linearizable, null, _ =>
            {
                answered++;
                if (times > 1)
                    Read(times - 1);
            }),
            ActorRefs.NoSender);
    }

    private static GroupReply Run(Action<SimNodeContext, Requests> replica, Func<Action<GroupReply>, object> ask)
    {
        GroupReply? answer = null;
        using var sim = new Simulation(1, new SimulationOptions { Config = ActorsConfig.Default });
        sim.AddNode(Node.Value, context =>
        {
            context.Act("replica-g", (_, message) => replica(context, (Requests)message));
            var client = context.ActorOf(GroupClient.Props(Group, [Node], Node, context.Peers, context.Clock, new ClientSettings()), "client");
            client.Tell(ask(reply => answer = reply), ActorRefs.NoSender);
        });
        sim.RunUntil(() => answer is not null, TestActors.Seconds(5));
        return answer!.Value;
    }

    private static object Command(Action<GroupReply> complete) => new Submit(new byte[1], default, TestActors.Seconds(1), complete);

    private static Reply Registered(Requests m) => new(RequestKind.Register, m.Items[0].Sequence, Session, 0, new Applied(Outcome.Ok, default, 2, ""));

    private static void Reply(SimNodeContext context, Requests m, Reply reply, long run) =>
        context.Peers.Client(m.ReplyTo).Tell(new Replies(Group, Node, m.Number, [reply]) { Run = run }, ActorRefs.NoSender);
}
