using System.Text;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Typed;
using CsCheck;

namespace Actors.Tests.TypedTests;

public sealed class StateMachineTests
{
    private readonly TypedGroup<(int Kind, int Number), string> _group = new(new AppliedGroup(new Shelves()));

    [Fact, Gate]
    public Task The_collections_behave_like_those_in_memory() => Gen.Select(Gen.Int[0, 4], Gen.Int[0, 9]).List[0, 60].SampleAsync(async steps =>
    {
        var group = new TypedGroup<(int, int), string>(new AppliedGroup(new Shelves()));
        var (map, set, list, sum) = (new SortedDictionary<int, long>(), new SortedSet<int>(), new List<int>(), 0L);
        foreach (var (kind, number) in steps)
        {
            sum += number - 4;
            var answers = "";
            switch (kind)
            {
                case 0 or 1: list.Add(number); answers = $"{map.TryAdd(number, sum)} {set.Add(number)}"; break;
                case 2 when number < list.Count: (map[number], list[number]) = (sum, list[0]); break;
                case 3 when number < list.Count: list.RemoveAt(number); answers = $"{map.Remove(number)} {set.Remove(number)}"; break;
                case 4 when number == 0: map.Clear(); set.Clear(); list.Clear(); break;
            }

            Assert.Equal(answers + Show(map, sum, set, list), await group.SubmitAsync((kind, number)));
        }
    });

    [Fact]
    public async Task A_refused_command_changes_nothing_and_its_exception_says_so()
    {
        var before = await _group.QueryAsync((Shelves.Look, 0));
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => _group.SubmitAsync((Shelves.Refuse, 9)));

        Assert.Equal((true, "group 'shard': the command was not applied: no"), (e.NotApplied, e.Message));
        Assert.Equal(before, await _group.QueryAsync((Shelves.Look, 0)));
    }

    [Fact]
    public async Task A_query_cannot_change_the_state()
    {
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => _group.QueryAsync((0, 1)));
        Assert.EndsWith("submit it as a command", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_with_a_known_token_gets_the_first_reply() => Assert.Equal(await _group.SubmitAsync((0, 1), "once"), await _group.SubmitAsync((0, 1), "once"));

    [Fact]
    public async Task A_reply_of_another_type_is_reported_as_applied()
    {
        var e = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<(int, int), int>(new AppliedGroup(new Shelves())).SubmitAsync((0, 1)));

        Assert.False(e.NotApplied);
        Assert.StartsWith("group 'shard': the command was applied: the reply cannot be read as Int32", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_above_the_level_is_refused_like_one_that_cannot_be_read()
    {
        var group = new AppliedGroup(new Shelves());
        var later = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<(int, int), string>(group).SubmitAsync((Shelves.Later, 0)));
        var unreadable = await Assert.ThrowsAsync<OperationFailedException>(() => new TypedGroup<string, string>(group).SubmitAsync("text"));

        Assert.Equal(unreadable.Message, later.Message);
    }

    [Fact]
    public async Task A_custom_codec_writes_commands_replies_and_state()
    {
        var group = new AppliedGroup(new Words());
        await new TypedGroup<string, string>(group, new TextCodec()).SubmitAsync("plain");

        Assert.Equal("plain text"u8.ToArray(), (await group.TrySubmitAsync("\u0001text"u8.ToArray())).Payload.ToArray());
        Assert.Contains(group.Places, key => key.AsSpan().EndsWith("plain"u8));
    }

    private static string Show(IReadOnlyDictionary<int, long> map, long sum, params IReadOnlyCollection<int>[] others)
        => $"{map.Count}: {string.Join(' ', map)} {map.Keys.Sum()} {map.Values.Sum()} {map.GetValueOrDefault(3)}; {string.Concat(others.Select(items => (items.Count, string.Join(' ', items))))}; {sum}";

    /// <summary>Has a collection of each kind, all with one name.</summary>
    private sealed class Shelves : StateMachine<(int Kind, int Number), string>
    {
        public const int Look = 5, Refuse = 6, Later = 7;

        protected override int LevelOf((int Kind, int Number) command) => command.Kind == Later ? 2 : 1;

        protected override string Apply((int Kind, int Number) command)
        {
            var (map, set, list, number) = (Dictionary<int, long>("a"), Set<int>("a"), List<int>("a"), command.Number);
            var sum = command.Kind == Look ? Counter("a").Value : Counter("a").Add(number - 4);
            var answers = "";
            switch (command.Kind)
            {
                case 0 or 1: list.Add(number); answers = $"{map.TryAdd(number, sum)} {set.Add(number)}"; break;
                case 2 when number < list.Count: (map[number], list[number]) = (sum, list[0]); break;
                case 3 when number < list.Count: list.RemoveAt(number); answers = $"{map.Remove(number)} {set.Remove(number)}"; break;
                case 4 when number == 0: map.Clear(); set.Clear(); list.Clear(); break;
                case Refuse: throw new CommandRejectedException("no");
            }

            return answers + Show(map, sum, set, list);
        }
    }

    private sealed class Words() : StateMachine<string, string>(new TextCodec())
    {
        protected override string Apply(string command) => Set<string>("words").Add(command) ? string.Join(' ', Set<string>("words")) : "";
    }

    private sealed class TextCodec : IValueCodec
    {
        public byte[] Encode<T>(T value) => Encoding.UTF8.GetBytes($"{value}");

        public T Decode<T>(ReadOnlySpan<byte> bytes) => (T)(object)Encoding.UTF8.GetString(bytes);
    }
}
