using System.Buffers;
using Actors.Membership;
using Actors.Replication;
using Actors.Swarms;
using Actors.TestKit;

namespace Actors.Tests.ClusteringTests;

/// <summary>Answers that do not fit a frame, on a network that drops larger messages.</summary>
public sealed class LargeAnswerTests : IDisposable
{
    private const int Frame = 128_000;
    private const int MiB = 1 << 20;

    private static readonly GroupId Plain = new("plain");
    private static readonly byte[] Noise = RandomBytes();

    private readonly SimCluster _cluster;
    private readonly SimClientNode _pod;
    private Func<object, bool> _drops = _ => false;
    private int _runs;

    public LargeAnswerTests()
    {
        var names = SimSettings.Names(3);
        var settings = SimSettings.Of(3).WithKeyspace("orders", 2)
            .WithMembers("plain", names)
            .WithMembers("chain", names, group => group with { Protocol = Protocol.Chain })
            .WithMembers("craq", names, group => group with
            {
                Protocol = Protocol.Chain,
                Reads = ReadGuard.Any,
                LeaseDuration = TimeSpan.FromMilliseconds(900),
            });
        _cluster = new SimCluster(seed: 1, settings with
        {
            Groups = [.. settings.Groups.Select(group => group with { StateMachine = () => new Source(this) })],
            Keyspaces = [settings.Keyspaces[0] with { StateMachine = () => new Source(this) }],
        });
        _cluster.Begin();
        _pod = new SimClientNode(_cluster, "pod", () => ["n1"]);
        AssertAnswered(10, Ask(10));
        _cluster.Simulation.Network.Drops = (to, message) => _drops(message) || IsOverFrame(to, message);
    }

    [Theory, Gate]
    [InlineData(ReadMode.Linearizable, 4 * MiB)]
    [InlineData(ReadMode.Barrier, Frame - 50)]
    [InlineData(ReadMode.Stale, 3 * LargeAnswer.PartBytes)]
    public void Every_node_and_client_node_gets_a_large_answer_from_every_kind_of_group(ReadMode mode, int length)
    {
        foreach (var node in _cluster.Members.Select(member => member.Node.Replication).Append(_pod.Client.Node.Replication))
        {
            var groups = _cluster.Settings.Groups.Select(group => node.Group(group.Id));
            foreach (var group in groups.Append(node.Keyspace("orders").Of("key"u8.ToArray())))
                AssertAnswered(length, group.TryQueryAsync(BitConverter.GetBytes(length), mode));
        }
    }

    [Fact, Gate]
    public void One_byte_over_the_limit_is_refused_at_once()
    {
        AssertAnswered(LargeAnswer.MaxBytes, Ask(LargeAnswer.MaxBytes));

        var reply = _cluster.Await(Ask(LargeAnswer.MaxBytes + 1, seconds: 0.1));

        Assert.Equal(Outcome.TooLarge, reply.Outcome);
        Assert.Equal("the answer of 16777217 bytes is over the limit of 16777216: ask for it in pages", reply.Error);
    }

    [Fact, Gate]
    public void Parts_may_be_lost_repeated_and_reordered()
    {
        _cluster.Simulation.Network.Faults = new LinkFaults { Loss = 0.05, Duplicate = 0.1, Reorder = 0.2 };

        Assert.All(AskMany(20, MiB), answer => AssertAnswered(MiB, answer));
    }

    [Theory, Gate]
    [InlineData(false)]
    [InlineData(true)]
    public void The_query_runs_again_when_the_holder_crashes(bool restarts)
    {
        var holder = _cluster[Primary().Value].Machine;
        var parts = 0;
        _drops = message => message is AnswerPart && ++parts > 20;
        var answer = Ask(4 * MiB);
        _cluster.Simulation.RunUntil(() => parts > 20, TimeSpan.FromSeconds(5));

        holder.Crash();
        _drops = _ => false;
        if (restarts)
            holder.Restart();

        AssertAnswered(4 * MiB, answer);
    }

    [Fact, Gate]
    public void A_full_node_refuses_large_answers_until_abandoned_ones_expire()
    {
        _drops = message => message is FetchAnswer;
        for (var kept = 0; kept < AnswerServer.MaxKeptBytes; kept += 16 * MiB)
            Assert.Contains("did not arrive in time", _cluster.Await(Ask(16 * MiB, seconds: 0.1)).Error, StringComparison.Ordinal);
        _drops = _ => false;

        Assert.Equal(Outcome.Overloaded, _cluster.Await(Ask(MiB)).Outcome);
        AssertAnswered(120_000, Ask(120_000));
        _cluster.Wait(6);

        for (var i = 0; i < 5; i++)
            AssertAnswered(16 * MiB, Ask(16 * MiB));        // together over the limit, so each must be released
    }

    [Fact, Gate]
    public void A_replica_computes_a_large_batch_in_portions()
    {
        _runs = 0;
        var answers = AskMany(12, 4 * MiB);

        _cluster.Simulation.RunUntil(() => _runs > 0, TimeSpan.FromSeconds(5));

        Assert.Equal(8, _runs);
        Assert.All(answers, answer => AssertAnswered(4 * MiB, answer));
    }

    [Fact]
    public void Many_long_refusals_are_split_into_frames() =>
        Assert.All(AskMany(500, -1), answer => Assert.Equal(Outcome.Failed, _cluster.Await(answer).Outcome));

    public void Dispose() => _cluster.Dispose();

    private static bool IsOverFrame(NodeId to, object message) =>
        message is ReplicationMessage m && (m as Replies)?.From != to && ReplicationCodec.Encode(m).Length > Frame;

    private static byte[] RandomBytes()
    {
        var bytes = new byte[65_521];       // a prime, so no two parts are equal
        new Random(1).NextBytes(bytes);
        return bytes;
    }

    private static byte[] AnswerOf(byte run, int length)
    {
        var bytes = new byte[length];
        for (var i = 0; i < length; i++)
            bytes[i] = (byte)(Noise[i % Noise.Length] + run);
        bytes[0] = run;
        return bytes;
    }

    private NodeId Primary() => _cluster.Await(_cluster["n1"].Admin.StatusAsync(Plain)).Single(ReplicaStatus.Leads).Node;

    private Task<GroupReply> Ask(int length, double seconds = 20) =>
        _pod.Client.Node.Replication.Group(Plain).TryQueryAsync(BitConverter.GetBytes(length), timeout: TimeSpan.FromSeconds(seconds));

    private List<Task<GroupReply>> AskMany(int count, int length) => [.. Enumerable.Range(0, count).Select(_ => Ask(length))];

    private void AssertAnswered(int length, Task<GroupReply> answer)
    {
        var reply = _cluster.Await(answer);
        Assert.Equal((Outcome.Ok, ""), (reply.Outcome, reply.Error));
        Assert.True(reply.Index > 0);
        Assert.True(reply.Payload.Span.SequenceEqual(AnswerOf(reply.Payload.Span[0], length)));
    }

    /// <summary>Each run of a query gives other bytes, so a mix of two answers shows.</summary>
    private sealed class Source(LargeAnswerTests test) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => throw new NotSupportedException();

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply)
        {
            var length = BitConverter.ToInt32(query);
            if (length < 0)
                throw new CommandRejectedException(new string('x', 500));
            reply.Write(AnswerOf((byte)++test._runs, length));
        }
    }
}
