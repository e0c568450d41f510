using System.Buffers;
using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Replication.Operations;
using Actors.Swarms;
using Actors.Typed;
using Actors.Typed.Messaging;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class StateInspectorTests
{
    [Fact]
    public void A_shard_key_shows_its_own_collections_messages_and_timers()
    {
        var settings = SimSettings.Of(3).WithKeyspace("customers", 1);
        var customers = settings.Keyspaces[0] with { StateMachine = () => new Customer() };
        using var cluster = new SimCluster(1, settings with { Keyspaces = [customers] }).Begin();
        cluster.Simulation.RunFor(TimeSpan.FromSeconds(5));
        var keyspace = cluster["n1"].Node.Replication.Keyspace("customers");
        foreach (var key in (string[])["an", "ann", "anne"])
        {
            foreach (var command in (CustomerCommand[])[new Buy(key, 2), new Remind("b"), new Remind("a"), new Greet("bob")])
                cluster.Await(new TypedKeyspace<CustomerCommand, long>(keyspace).Of(key).SubmitAsync(command));
        }

        var ann = new StateInspector(keyspace.Of("ann"));
        var waiting = All(from => cluster.Await(ann.ListWaitingAsync(from, limit: 1)));

        Assert.Equal(
            ["Dictionary orders 2", "List sizes 1", "Set seen 1", "Counter number 2"],
            All(from => cluster.Await(ann.ListCollectionsAsync(from, limit: 1))).Select(each => $"{each.Kind} {each.Name} {each.Count}"));
        Assert.Equal(["01:1 \"ann\"", "01:2 \"ann\""], Items(CollectionKind.Dictionary, "orders"));
        Assert.Equal(["0 2"], Items(CollectionKind.List, "sizes"));
        Assert.Equal(["3 "], Items(CollectionKind.Set, "seen"));
        Assert.Empty(Items(CollectionKind.Set, "orders"));
        Assert.Equal(3, waiting.Count);
        Assert.StartsWith("message to nowhere 'bob'", waiting[0].Text, StringComparison.Ordinal);
        Assert.Equal("""{"$type":"buy","Times":1,"Text":"bob"}""", waiting[0].Command.ToText());
        Assert.Equal(
            [(BacklogList.Timers, Customer.Due, "timer 'a'"), (BacklogList.Timers, Customer.Due, "timer 'b'")],
            waiting.Skip(1).Select(item => (item.List, item.Time!.Value, item.Text)));
        Assert.Empty(cluster.Await(new StateInspector(keyspace.Of("bob")).ListCollectionsAsync()).Items);

        IEnumerable<string> Items(CollectionKind kind, string name) => All(from => cluster.Await(ann.ListItemsAsync(kind, name, from)))
            .Select(item => $"{item.Key.ToText()} {item.Value.ToText()}");
    }

    [Fact]
    public void Pages_of_any_size_have_each_collection_and_item_once_and_call_no_codec()
    {
        var anyText = Gen.String[Gen.Char["ab\0ÿ"], 0, 3];
        Gen.Select(Gen.Select(anyText, anyText).Array[0, 40], Gen.Int[1, 5]).Sample((pairs, limit) =>
        {
            var codec = new RawCodec();
            var group = new AppliedGroup(new Sets(codec));
            foreach (var (name, item) in pairs)
                Now(new TypedGroup<string, string>(group, codec).SubmitAsync($"{name}|{item}"));
            var (inspector, calls) = (new StateInspector(group), codec.Calls);

            var shown = from set in All(start => Now(inspector.ListCollectionsAsync(start, limit)))
                        from item in All(start => Now(inspector.ListItemsAsync(set.Kind, set.Name, start, limit)))
                        select $"{set.Name}|{item.Key.ToText()}";

            var stored = pairs.Distinct().Select(pair => $"{pair.Item1}|{pair.Item2}");
            Assert.Equal(stored.Order(StringComparer.Ordinal), shown.Order(StringComparer.Ordinal));
            Assert.Equal((calls, pairs.Length), (codec.Calls, group.Commands.Count));
        });
    }

    [Fact]
    public async Task No_list_reads_the_rows_that_it_does_not_show()
    {
        var machine = new CountedMachine(new WithSenders(new Customer()));
        var group = new AppliedGroup(machine);
        await new TypedGroup<CustomerCommand, long>(group).SubmitAsync(new Buy("tea", 5_000));
        var inspector = new StateInspector(group);

        Assert.Equal(4, (await inspector.ListCollectionsAsync()).Items.Count);
        Assert.Equal(4, machine.ScannedRows);
        var first = await inspector.ListItemsAsync(CollectionKind.Dictionary, "orders", limit: 1_000);
        var second = await inspector.ListItemsAsync(CollectionKind.Dictionary, "orders", first.ContinueWith, limit: 10);
        Assert.Equal(("04:1001", 11), (second.Items[0].Key.ToText(), machine.ScannedRows));
        Assert.Equal("timer 'late'", Assert.Single((await inspector.ListWaitingAsync()).Items).Text);
        Assert.Equal(1, machine.ScannedRows);
    }

    [Fact]
    public void A_large_item_is_cut_between_two_characters_and_leaves_a_short_cursor()
    {
        var codec = new RawCodec();
        var group = new AppliedGroup(new Sets(codec));
        foreach (var letter in "ab")
            Now(new TypedGroup<string, string>(group, codec).SubmitAsync($"set|{letter}{new string('é', 200_000)}"));

        var page = Now(new StateInspector(group).ListItemsAsync(CollectionKind.Set, "set"));

        var item = Assert.Single(page.Items);
        Assert.Equal(("a" + new string('é', 131_071), 400_001), (item.Key.ToText(), item.Size));
        Assert.Equal(2, page.ContinueWith!.Length);
    }

    [Fact]
    public Task Any_other_bytes_get_an_answer_or_a_refusal() => Gen.Select(Gen.Byte.Array[0, 12], Gen.Enum<InspectedList>()).SampleAsync(
        async (bytes, list) =>
        {
            var group = new AppliedGroup(new Customer());
            await new TypedGroup<CustomerCommand, long>(group).SubmitAsync(new Buy("tea", 3));

            Assert.Equal(Outcome.Failed, (await group.TryQueryAsync((byte[])[(byte)TypedRequest.Inspect, .. bytes])).Outcome);
            Assert.Equal(Outcome.Ok, (await group.TryQueryAsync(new InspectionQuery(list, bytes, 1) { Name = "orders" }.Encode())).Outcome);
        });

    [Fact]
    public async Task A_refusal_and_a_machine_that_is_not_typed_each_give_one_line()
    {
        Assert.EndsWith("cannot be shown: not now", await RefusalAsync("not now"));
        Assert.Equal("the state of 'shard' cannot be shown: its state machine is not typed", await RefusalAsync(null));

        static async Task<string> RefusalAsync(string? error) => (await Assert.ThrowsAsync<OperationFailedException>(
            () => new StateInspector(new AppliedGroup(new Other(error))).ListCollectionsAsync())).Message;
    }

    private static T Now<T>(Task<T> completed) => completed.GetAwaiter().GetResult();

    private static List<T> All<T>(Func<string?, StatePage<T>> read)
    {
        List<StatePage<T>> pages = [read(null)];
        while (pages[^1].ContinueWith is { } from)
            pages.Add(read(from));
        return [.. pages.SelectMany(page => page.Items)];
    }

    private sealed class RawCodec : IValueCodec
    {
        public int Calls { get; private set; }

        public byte[] Encode<T>(T value)
        {
            Calls++;
            return Encoding.UTF8.GetBytes($"{value}");
        }

        public T Decode<T>(ReadOnlySpan<byte> bytes)
        {
            Calls++;
            return (T)(object)Encoding.UTF8.GetString(bytes);
        }
    }

    /// <summary>A command is the name of a set, a bar, and an item.</summary>
    private sealed class Sets(IValueCodec codec) : StateMachine<string, string>(codec)
    {
        protected override string Apply(string command) => $"{Set<string>(command.Split('|')[0]).Add(command.Split('|')[1])}";
    }

    /// <summary>Each command also stores a timer, and the rows of 5,000 senders.</summary>
    private sealed class WithSenders(IStateMachine inner) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply)
        {
            for (var channel = 0u; channel < 5_000; channel++)
                context.State.Put(RowKeys.Received(channel), BitConverter.GetBytes(1L));
            context.State.Put(RowKeys.Timer("late"), new WaitingRow(BacklogList.Timers, 1, default).Encode());
            inner.Apply(command, context, reply);
        }

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) => inner.Query(query, state, reply);
    }

    private sealed class Other(string? refusal) : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, ApplyContext context, IBufferWriter<byte> reply) => throw new NotSupportedException();

        public void Query(ReadOnlySpan<byte> query, IStateReader state, IBufferWriter<byte> reply) =>
            reply.Write(refusal is null ? query : throw new CommandRejectedException(refusal));
    }
}
