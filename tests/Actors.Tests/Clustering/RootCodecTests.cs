using Actors.Clustering;
using Actors.Membership;
using Actors.Replication;
using Actors.TestKit;
using Actors.Wire;
using CsCheck;

namespace Actors.Tests.ClusteringTests;

/// <summary>The bytes of greetings, and of the rows of the root.</summary>
public sealed class RootCodecTests
{
    private static readonly GroupLimits Limits = GroupLimits.Of(RootMachine.GroupOn([], () => { }));

    [Fact]
    public void A_greeting_is_read_as_it_was_written_also_with_later_fields_after_it() => ForAll(any =>
    {
        var greeting = any.Greeting();

        var read = RootFields.Decode((byte[])[.. RootFields.Encode(greeting.Write), .. any.Bytes()], Greeting.Read);

        Assert.Equal(MessageText.Of(greeting), MessageText.Of(read));
        Assert.Equal(RootFields.Encode(greeting.Write), RootFields.Encode(read.Write));
    });

    [Fact]
    public void Rows_are_read_as_they_were_written_also_with_later_fields_after_them() => ForAll(any =>
    {
        var (node, group, cluster, created) = (any.Node(), any.Group(), any.Cluster(), any.Created());
        RootRow[] rows = [node.ToRow(), group.ToRow(), cluster.ToRow(), created.ToRow(), new("of a later version", any.Bytes())];

        var copy = CopyOf([.. rows.Select(row => row with { Value = [.. row.Value, .. any.Bytes()] })]);

        Assert.Equal(MessageText.Of(node), MessageText.Of(copy.Node(node.Name)));
        Assert.Equal(MessageText.Of(group), MessageText.Of(copy.Group(group.Group)));
        Assert.Equal(MessageText.Of(created), MessageText.Of(copy.Created[created.Key]));
        Assert.Equal(group.First?.Hash, copy.Groups[group.Group].First?.Hash);
        Assert.Equal((cluster, rows.Length), (copy.Cluster, copy.Rows.Count));
    });

    [Fact]
    public void A_greeting_without_its_end_is_malformed_unless_it_ends_where_a_released_one_does() => ForAll(any =>
    {
        var greeting = any.Greeting();
        var bytes = RootFields.Encode(greeting.Write);
        var beforeRelease = RootFields.Encode((greeting with { Release = null }).Write).Length - sizeof(int);
        var beforeHandshake = RootFields.Encode((greeting with { Handshake = null, Release = null }).Write).Length - (2 * sizeof(int));
        var lengths = Enumerable.Range(0, bytes.Length).Except([beforeRelease, beforeHandshake]).ToList();
        var length = lengths[any.Below(lengths.Count)];

        Assert.Throws<MalformedException>(() => RootFields.Decode(bytes.AsMemory(0, length), Greeting.Read));
        Assert.Null(RootFields.Decode(bytes.AsMemory(0, beforeRelease), Greeting.Read).Release);
        Assert.Null(RootFields.Decode(bytes.AsMemory(0, beforeHandshake), Greeting.Read).Handshake);
    });

    [Fact]
    public void Damaged_bytes_give_a_value_or_are_malformed() => ForAll(any =>
    {
        var (greeting, row) = (RootFields.Encode(any.Greeting().Write), any.Row());
        for (var i = 0; i < 10; i++)
        {
            ReadOrRefuse(() => RootFields.Decode(any.Damaged(greeting), Greeting.Read));
            ReadOrRefuse(() => CopyOf([row with { Value = any.Damaged(row.Value) }]));
        }

        static void ReadOrRefuse(Func<object> read) => Assert.Null(Record.Exception(read) is { } e and not MalformedException ? e : null);
    });

    [Fact, Gate]
    public void Pages_of_any_copies_in_any_order_end_in_the_latest_rows() => ForAll(any =>
    {
        List<RootCopy> copies = [RootCopy.Empty];
        for (var i = 1; i <= 30; i++)
            copies.Add(copies[^1].With(new RootPage(i - 1, i, true, [new($"key{any.Below(12)}", new byte[any.Below(20_000)], i, i)])));

        var follower = RootCopy.Empty;
        while (follower.Cursor < copies[^1].Cursor)
            follower = follower.With(copies[any.Below(copies.Count)].PageAfter(any.Below(copies.Count)));

        Assert.Equal(copies[^1].Rows.Values, follower.Rows.Values);
    });

    private static void ForAll(Action<Values> check) => Gen.Long.Sample(seed => check(new Values(new SeededRandom(seed))));

    private static RootCopy CopyOf(RootRow[] rows) => RootCopy.Empty.With(new RootPage(0, 1, true, rows));

    private sealed class Values(SeededRandom random)
    {
        public int Below(int end) => random.Next(end);

        public byte[] Bytes() => Some(() => (byte)Below(256));

        public byte[] Damaged(byte[] bytes)
        {
            byte[] damaged = [.. bytes];
            damaged[Below(bytes.Length)] = (byte)(Flag() ? Below(256) : 0);
            return damaged;
        }

        public Greeting Greeting() => new(Text(), Folder().Value, Card())
        {
            To = Flag() ? Name() : default,
            Cursor = Number(),
            LeadsRoot = Flag(),
            Searches = Flag(),
            KnowsFolder = Flag(),
            Others = Some(Card),
            Awaited = Flag() ? new Awaited(Names(), Names(), Flag()) : null,
            Identity = Flag() ? new ClusterIdentity(Folder().Value, Names(), Names(), First()) : null,
            Page = Flag() ? new RootPage(Number(), Number(), Flag(), Some(Row)) : null,
            Report = Flag() ? Report() : null,
            Handshake = Flag() ? new(Folder().Value, Some(Number)) { Verdict = Word<Verdict>(), Rival = Flag() ? Card() : null } : null,
            Release = Flag() ? new Version(Below(3), Below(20), Below(20)) : null,
        };

        public RootRow Row()
        {
            var row = Flag() ? Node().ToRow() : Flag() ? Group().ToRow() : Flag() ? Created().ToRow() : Cluster().ToRow();
            return row with { Version = Number(), Sequence = Number() };
        }

        public Definition Created() => new(Id().Value, Flag(), Names().ToDictionary(key => key.Value, _ => Text()))
        {
            Generation = 1 + Below(GroupId.MaxGeneration),
            State = Word<DefinitionState>(),
            FirstRevision = Number(),
            Founders = Names(),
            Late = Names(),
        };

        public ClusterRecord Cluster() => new(Number(), Number(), Flag());

        public NodeRecord Node() => new(Card(), Word<NodeState>()) { IsDead = Flag(), Told = Number(), Former = Some(Folder) };

        public PlaceRecord Group() => new(Id(), Word<GroupOrigin>(), Flag() ? First() : null)
        {
            Tickets = Some(Number),
            Nodes = Names(),
            Epoch = new(Number()),
            Left = Names(),
            LostAt = new(Number()),
            Placing = Word<Placing>(),
            Copies = Below(33),
            Chosen = Flag() ? Name() : default,
        };

        private NodeReport Report() => new(Number())
        {
            Told = Number(),
            Recalled = Some(Row),
            Held = Some(() => (Id(), First())),
            Offers = Some(() => new Offer(Id(), Number(), Word<Placing>(), 1 + Below(32), Names(), Below(9), Word<CommitRule>(), Limits)),
            Leads = Some(() => new Lead(Id(), new(Number()), Names(), new(Number()), Word<Placing>(), Below(33), Flag())),
        };

        private NodeCard Card() => new(Name(), Folder(), Number(), Text())
        {
            Zone = Text(),
            Tags = Some(Text),
            IsEdge = Flag(),
            Keyspaces = Some(() => (Text(), Flag())),
        };

        private LogEntry First() => Beginnings.FirstEntry([Card()], CommitRule.All, Limits, new Epoch(1), DateTimeOffset.UnixEpoch);

        private T[] Some<T>(Func<T> item) => [.. Enumerable.Range(0, Below(4)).Select(_ => item())];

        private T Word<T>()
            where T : struct, Enum => random.GetItems(Enum.GetValues<T>(), 1)[0];

        private NodeId[] Names() => Some(Name);

        private NodeId Name() => new($"n{Number()}");

        private GroupId Id() => new($"g{Number()}");

        private string Text() => new(Some(() => (char)Below(0x800)));

        private Incarnation Folder() => Incarnation.Draw(random);

        private long Number() => random.NextInt64();

        private bool Flag() => random.Chance(0.5);
    }
}
