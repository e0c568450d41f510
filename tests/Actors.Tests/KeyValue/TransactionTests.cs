using System.Buffers;
using System.Text;
using Actors.Replication;
using Actors.Replication.KeyValue;
using Actors.Sharding;
using Actors.Tests.ShardingTests;
using CsCheck;

namespace Actors.Tests.KeyValue;

public sealed class TransactionTests
{
    private static readonly Gen<byte[]> GenBytes = Gen.Byte[0, 3].Array[0, 4];

    private static readonly Gen<TransactionStep[]> GenSteps = Gen.Select(
        Gen.Enum<StepOp>(), GenBytes, GenBytes, Gen.OneOf(Gen.Long, Gen.Long[1, 9]).Nullable(), Gen.Long[-2, 3],
        (kind, key, value, time, revision) => new TransactionStep(kind, key)
        {
            Value = kind is StepOp.Put or StepOp.IfValue ? value : default,
            TimeToLiveMs = kind is StepOp.Put or StepOp.Expire ? time : null,
            Condition = kind is not StepOp.If || revision == -2 ? default
                : revision == -1 ? Precondition.IfPresent
                : Precondition.IfRevision(revision),
        }).Array[0, 5];

    private readonly DirectGroup _group = new();

    private KeyValueClient Map => new(_group);

    [Fact]
    public void A_transaction_is_equal_after_encoding_and_decoding() => GenSteps.Sample(steps =>
        Assert.Equal(steps.Select(Fields), TransactionCodec.Read(TransactionCodec.Write(steps)).Select(Fields)));

    [Fact]
    public void The_layouts_are_those_of_the_manual()
    {
        var all = new KeyValueTransaction()
            .If("a", Precondition.IfPresent).IfValue("a", "1").Put("a", "2", TimeSpan.FromMilliseconds(7)).Delete("b").Expire("c", null);
        Assert.Equal(
            "050500" + "0101006102" + "020100610100000031" + "030100610100000032010700000000000000" + "04010062" + "0501006300",
            Convert.ToHexString(TransactionCodec.Write(all.Steps)));
        Assert.Equal(
            "03" + "0500000000000000" + "0700000000000000" + "31",
            Convert.ToHexString(KeyValueCodec.WithExpiry(KeyValueCodec.WriteRecord(5, "1"u8), new KeyExpiry(7))));
    }

    [Fact]
    public void A_cut_or_longer_transaction_is_refused() => GenSteps.Select(steps => TransactionCodec.Write(steps)).Sample(bytes =>
        Assert.All(
            Enumerable.Range(0, bytes.Length).Select(length => bytes[..length]).Append([.. bytes, 0]),
            wrong => Assert.Throws<CommandRejectedException>(() => TransactionCodec.Read(wrong))));

    [Fact]
    public Task A_transaction_with_any_byte_altered_changes_only_the_keys_that_it_names() =>
        Gen.Select(GenSteps, Gen.Int[0, 150], Gen.Byte).Array[1, 20].SampleAsync(async commands =>
        {
            var group = new DirectGroup();      // it checks that a refusal changes nothing
            foreach (var (steps, at, other) in commands)
            {
                var (bytes, before) = (TransactionCodec.Write(steps), group.Space.Pairs.ToHashSet());
                if (at < bytes.Length)
                    bytes[at] = other;
                await group.TrySubmitAsync(bytes);
                before.SymmetricExceptWith(group.Space.Pairs);
                Assert.All(before, changed => Assert.Contains(changed.Key, new KeyValueMachine().KeysOf(bytes)!));
            }
        });

    [Fact]
    public void A_reply_is_equal_after_encoding_and_decoding() =>
        Gen.Select(Gen.Bool, Gen.Long[0, long.MaxValue], Gen.Int[0, 128]).Sample((holds, revision, number) =>
        {
            var writer = new ArrayBufferWriter<byte>();
            TransactionCodec.WriteReply(writer, holds ? WriteStatus.Changed : WriteStatus.ConditionFailed, revision, number);
            var read = TransactionCodec.ReadReply(new GroupReply(Outcome.Ok, writer.WrittenMemory, 1, default, ""));
            Assert.Equal((holds, revision, number), (read.Committed, read.Revision, read.FailedCondition ?? read.Changes));
        });

    [Fact]
    public void A_record_gets_and_loses_its_expiry_without_another_change() =>
        Gen.Select(Gen.Long[0, long.MaxValue], GenBytes, Gen.Long[0, KeyExpiry.Latest], Gen.Bool).Sample((revision, value, due, isPaused) =>
        {
            var (plain, expiry) = (KeyValueCodec.WriteRecord(revision, value), new KeyExpiry(due, isPaused));
            var expiring = KeyValueCodec.WithExpiry(plain, expiry);
            Assert.Equal(expiry, KeyValueCodec.ExpiryOf(expiring));
            Assert.Equal(plain, KeyValueCodec.WithExpiry(expiring, null));
        });

    [Fact]
    public void A_position_is_equal_after_writing_and_parsing() =>
        Gen.Select(Gen.Long[1, long.MaxValue], Gen.Int[0, 3], (index, seen) => new ShardProgress(index, seen, seen > 0)).Array[1, 4]
            .Sample(shards => Assert.Equal(shards, WatchPosition.Parse(new WatchPosition(7, shards).Write("a-b"), "a-b").Shards));

    [Fact]
    public async Task Conditions_see_the_earlier_state_and_one_that_fails_prevents_all_changes()
    {
        await Map.TryPutAsync("a", "1");
        var move = new KeyValueTransaction().Delete("a").Put("b", "1").Delete("none").If("b", Precondition.IfMissing).IfValue("a", "1");
        Assert.True(await Map.TryCommitAsync(move) is { Committed: true, Revision: 2, Changes: 2, FailedCondition: null });

        var late = new KeyValueTransaction().Put("c", "").If("b", Precondition.IfPresent).IfValue("b", "2");
        Assert.True(await Map.TryCommitAsync(late) is { Outcome: Outcome.Ok, Committed: false, Revision: 2, FailedCondition: 1 });
        Assert.Equal(["b"], (await Map.TryScanAsync("")).Entries.Select(entry => entry.Key.ToText()));
    }

    [Fact]
    public async Task Client_and_machine_refuse_a_transaction_beyond_the_limits()
    {
        (KeyValueTransaction Transaction, string Why)[] wrong =
        [
            (new(), "has 0 conditions"), (Puts(129, 0), "has 129 conditions"), (Puts(2, 40_000), "of 80006 bytes"),
            (Puts(1, 0).Delete("000"), "'000' twice"), (Puts(1, 0).Delete(""), "key is empty"),
            (Puts(1, 0).Expire("a", TimeSpan.Zero), "time to live"), (Puts(1, 0).Put("a", "", TimeSpan.MaxValue), "time to live"),
        ];
        foreach (var (transaction, why) in wrong)
        {
            Assert.Contains(why, (await Map.TryCommitAsync(transaction)).Error);
            Assert.Contains(why, (await _group.TrySubmitAsync(TransactionCodec.Write(transaction.Steps))).Error);
        }

        Assert.Equal(wrong.Length, _group.Requests);
    }

    [Fact]
    public async Task The_largest_transaction_fits_a_command_to_a_shard()
    {
        Assert.True((await Map.TryCommitAsync(Puts(128, (KeyValueLimits.MaxTransactionBytes / 128) - 3))).Committed);
        Assert.InRange(_group.LargestRequest + (3 * KeyValueLimits.MaxKeyBytes), 0, GroupSettings.MaxCommandBytesLimit);
    }

    [Fact]
    public async Task Below_its_level_a_transaction_gets_the_refusal_of_the_released_programs()
    {
        var group = new AppliedGroup(new KeyValueMachine());
        var stored = await group.TrySubmitAsync(TransactionCodec.Write(Puts(1, 0).Steps));
        Assert.Equal("not a key-value command: it begins with 5", stored.Error);
        Assert.Contains("needs level 4", (await new KeyValueClient(group).TryCommitAsync(Puts(1, 0))).Error);
    }

    [Fact]
    public async Task Only_a_put_ends_an_expiry_and_released_clients_never_see_one()
    {
        await Map.TryPutExpiringAsync("a", "1", TimeSpan.FromSeconds(5));
        await Map.TryIncrementAsync("a");
        await Map.TryCompareAndSetAsync("a", "2", "3");
        var got = await Map.TryGetWithExpiryAsync("a");
        Assert.Equal(("3", DateTimeOffset.UnixEpoch.AddDays(1).AddSeconds(5)), (got.Value.ToText(), got.ExpiresAt));

        var reply = await _group.TryQueryAsync(KeyValueCodec.WriteQuery(new KeyValueQuery { Op = KeyValueOp.Get, Key = "a"u8 }));
        Assert.All([reply.Payload, _group.Events[^1].Payload], sent => Assert.Equal(KeyValueCodec.WriteRecord(3, "3"u8), sent.ToArray()));
        Assert.Equal("3", Assert.Single((await Map.TryScanAsync("")).Entries).Value.ToText());
        await Map.TryPutAsync("a", "4");
        Assert.Null((await Map.TryGetWithExpiryAsync("a")).ExpiresAt);
    }

    [Theory, Gate, InlineData(0, false), InlineData(1, false), InlineData(1, true)]
    public async Task A_prefix_is_deleted_in_all_shards_by_commands_of_bounded_size(int parts, bool isSorted)
    {
        var orders = Keyspace(new PlaceOrder(parts, isSorted));
        foreach (var key in Enumerable.Range(0, 2100).Select(i => $"b{i % 3}/{i}").Append("a").Append("c"))
            await orders.Keys.TryPutAsync(key, "");

        Assert.True(await orders.Keys.TryDeletePrefixAsync("") is { Outcome: Outcome.Failed, Deleted: 0 });
        Assert.True(await orders.Keys.TryDeletePrefixAsync("b") is { Outcome: Outcome.Ok, Deleted: 2100 });

        Assert.Equal(2, orders.Groups.Values.Sum(group => group.Places.Count));
        var commands = orders.Groups.Values.SelectMany(group => group.Changes.CountBy(change => change.Index));
        Assert.Equal(parts == 0 ? 1 : 128, commands.Max(command => command.Value));
    }

    [Fact]
    public async Task A_transaction_over_two_shard_keys_is_refused() => Assert.StartsWith(
        "keys 'a/1' and 'b/1' have different shard keys",
        (await Keyspace(new PlaceOrder(1)).Keys.TryCommitAsync(new KeyValueTransaction().IfValue("a/1", "").Put("b/1", ""))).Error);

    [Theory, InlineData("", 24), InlineData("3/x", 2)]
    public async Task A_watch_that_resumes_after_each_change_keeps_transactions_together_across_splits(string prefix, int count)
    {
        var orders = Keyspace(new PlaceOrder(1));
        var (position, seen) = (await orders.Keyspace.PositionAsync(default), new List<KeyValueChange>());
        string[] names = ["x1", "y1", "x2", "y2"];
        for (var i = 0; i < 6; i++)
            await orders.Keys.TryCommitAsync(names.Aggregate(new KeyValueTransaction(), (all, name) => all.Put($"{i}/{name}", $"{i}")));
        using var end = new CancellationTokenSource(Reads.Limit);
        while (seen.Count < count)
        {
            (var change, position) = await orders.Keyspace.WatchAsync(Encoding.UTF8.GetBytes(prefix), position, end.Token)
                .FirstAsync(each => !each.Change.IsPosition);
            seen.Add(change);
            if (seen.Count == 1)
                await orders.SplitAllAsync();
        }

        Assert.Distinct(seen.Select(change => change.Key.ToText()));
        Assert.All(seen.Chunk(4), together => Assert.Single(together.DistinctBy(change => change.Value.ToText())));
        Assert.All(seen.Chunk(4), together => Assert.Equal(together.Length - 1, together.TakeWhile(change => change.More).Count()));
    }

    private static MovingKeyspace Keyspace(PlaceOrder order) => new(order, isAtNewestLevel: true);

    private static KeyValueTransaction Puts(int count, int bytes) => Enumerable.Range(0, count)
        .Aggregate(new KeyValueTransaction(), (all, i) => all.Put($"{i:000}", new string('x', bytes), TimeSpan.FromDays(1)));

    private static object Fields(TransactionStep step) =>
        (step.Kind, step.Key.ToText(), step.Value.ToText(), step.TimeToLiveMs, step.Condition);
}
