using System.Collections.Concurrent;
using Actors.Application.Tests.Durable;
using Actors.Replication;
using Actors.Typed;

namespace Actors.Application.Tests.Moves;

/// <summary>Random work continues before, during and after a move, and a model says what must come of it.</summary>
[Gate]
public sealed class MoveOracleTests : MoveTest
{
    private const int Books = 8;

    private readonly ConcurrentQueue<(string Book, string Line)> _expected = [];
    private int _answered;

    [Theory, Seeds(4)]
    public async Task A_busy_application_moves_to_four_groups_and_does_each_piece_of_work_once(int seed)
    {
        var groups = seed % 2 == 1 ? 1 : 3;
        var callers = Enumerable.Range(0, Books).Select(number => new Caller(number, new Random((seed * Books) + number), [])).ToList();
        Knobs.IsAway = true;
        await StartAsync(groups, hasMoved: false);
        await WhileBusyAsync(callers, async () =>
        {
            await PrepareAsync();
            await MoreAnswersAsync();
            await BreakOffAsync();
            await MoreAnswersAsync();
            await CompleteAsync();
        });

        var before = Knobs;
        Knobs = new Knobs();
        await StartAsync(groups, hasMoved: true);
        await Task.WhenAll(callers.Select(RepeatAsync));
        await WhileBusyAsync(callers, MoreAnswersAsync);
        await Task.WhenAll(callers.Select(RepeatAsync));

        BacklogList[] lists = [BacklogList.Timers, BacklogList.Effects, BacklogList.Messages];
        foreach (var book in _expected.GroupBy(each => each.Book, each => each.Line))
            await Eventually.TrueAsync($"{book.Key} has its lines", async () => (await LinesOfAsync(book.Key)).Count >= book.Count());
        foreach (var list in lists)
            await Eventually.TrueAsync($"{list} is empty", async () => await TargetBacklogAsync(list) is []);
        foreach (var book in _expected.GroupBy(each => each.Book, each => each.Line))
        {
            var lines = await LinesOfAsync(book.Key);
            Assert.Equal(book.Order(), lines.Order());
            Assert.Equal(book.Where(IsMessage).OrderBy(SenderOf), lines.Where(IsMessage).OrderBy(SenderOf));
        }

        var effects = before.Seen.Concat(Knobs.Seen).OfType<Effect<Errand>>().GroupBy(effect => effect.Key);
        Assert.All(effects, calls => Assert.Single(calls.DistinctBy(call => call.Id)));

        static bool IsMessage(string line) => line.StartsWith("message", StringComparison.Ordinal);

        static string SenderOf(string line) => line.Split('-')[1];
    }

    [Theory, Seeds(5)]
    public async Task Events_marks_and_snapshots_keep_their_bytes_whatever_changes_between_the_copies(int seed)
    {
        var random = new Random(seed);
        string[] ids = [.. Enumerable.Range(0, 12).Select(number => $"{"aZé\uFFFD"[number % 4]}{number}"), "😀"];
        await StartAsync(groups: 1 + (seed % 2), hasMoved: false);
        for (var round = 0; round < 4; round++)
        {
            await PrepareAsync();
            for (var step = 0; step < 60; step++)
                await ChangeAsync(random, ids[random.Next(ids.Length)]);
        }

        var before = await Task.WhenAll(ids.Select(id => DescribeAsync(Journal, id)));
        await CompleteAsync();

        Assert.Equal(before, await Task.WhenAll(ids.Select(id => DescribeAsync(Target, id))));
    }

    private static async Task<string> DescribeAsync(JournalGroups journal, string id)
    {
        var group = await journal.ReaderAsync(id);
        var highest = await group.HighestAsync(id);
        List<string> parts = [$"{id} up to {highest}"];
        await foreach (var stored in group.ReplayAsync(id, 1, highest, long.MaxValue))
            parts.Add($"{stored.Number} {await HashAsync(stored.Event.Content)} {string.Concat(stored.Event.Tags)}");
        foreach (var snapshot in (await group.ListSnapshotsAsync(id, 0, 1_000)).Snapshots)
            parts.Add($"snapshot {snapshot.Number} {snapshot.Time.Ticks} {await HashAsync(snapshot.Content)}");
        return string.Join(", ", parts);

        async Task<uint> HashAsync(Content content) =>
            System.IO.Hashing.XxHash32.HashToUInt32((await group.FindBytesAsync(content))!.Value.Span);
    }

    private async Task ChangeAsync(Random random, string id)
    {
        var group = await Journal.WriterAsync(id);
        var highest = await group.HighestAsync(id);
        var number = random.NextInt64(highest + 1);
        await (random.Next(10) switch
        {
            0 => group.DeleteAsync(id, number),
            1 => group.SkipAsync(id, highest + 3),
            2 or 3 => group.MarkAsync(id, Math.Max(1, highest - random.Next(3)), isSkipped: random.Next(3) > 0, "ann", "why"),
            4 => group.SaveSnapshotAsync(id, highest, DateTime.UnixEpoch.AddSeconds(random.Next()), Bytes()),
            5 => group.DeleteSnapshotsAsync(id, JournalMachine.AnySnapshot with { MaxNumber = number }),
            _ => group.WriteAsync(id, highest + 1, [.. Enumerable.Range(0, random.Next(1, 5)).Select(each => Event($"tag{each}"))]),
        });

        (ReadOnlyMemory<byte>, IReadOnlyList<string>) Event(string tag) => (Bytes(), [tag]);

        byte[] Bytes()
        {
            var bytes = new byte[random.Next(10) == 0 ? 100_000 : 50];
            random.NextBytes(bytes);
            return bytes;
        }
    }

    private async Task<List<string>> LinesOfAsync(string id) =>
        (await (id.StartsWith('d') ? Dealer(id) : Book(id)).Ask(new Script())).Lines;

    private Task MoreAnswersAsync()
    {
        var goal = _answered + 150;
        return Eventually.TrueAsync("the callers continue", () => Volatile.Read(ref _answered) >= goal);
    }

    private async Task WhileBusyAsync(List<Caller> callers, Func<Task> work)
    {
        using var end = new CancellationTokenSource();
        var calls = Task.WhenAll(callers.Select(caller => CallAsync(caller, end.Token)));
        await MoreAnswersAsync();
        await work();
        await end.CancelAsync();
        await calls;
    }

    private async Task CallAsync(Caller caller, CancellationToken end)
    {
        try
        {
            while (true)
            {
                caller.Calls.Add(NextCall(caller));
                await AskAsync(caller.Calls[^1]).WaitAsync(end);
                await Task.Delay(10, end);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // Its last call may or may not count.
        }
    }

    private async Task RepeatAsync(Caller caller)
    {
        foreach (var call in caller.Calls)
            await AskAsync(call);
    }

    /// <summary>A reply has all lines of its entity, so only a stored one is the same again.</summary>
    private async Task AskAsync(Call call)
    {
        var isDeal = call.Id.StartsWith('d');
        var lines = await (isDeal ? DealAsync(call.Steps, call.Id, call.Token) : RunAsync(call.Steps, call.Id, call.Token));
        Assert.Equal(call.Reply ??= lines, lines);
        Interlocked.Increment(ref _answered);
    }

    // A step 'away' keeps its message or timer in the inbox until after the move.
    private Call NextCall(Caller caller)
    {
        var name = $"{caller.Number}-{caller.Calls.Count}";
        var own = $"b{caller.Number}";
        var other = $"b{caller.Random.Next(Books)}";
        var away = caller.Random.Next(8) == 0 ? "away, " : "";
        return caller.Random.Next(9) switch
        {
            0 => Expect(own, $"record own-{name}", (own, $"own-{name}")),
            1 => Expect(own, $"soon {name} {away}record timer-{name}", (own, $"timer-{name}")),
            2 => Expect($"t{name}", $"in {caller.Random.Next(8_000)} record late", ($"t{name}", "late")),
            3 => Expect(own, $"emit {name} record effect-{name}", (own, $"effect-{name}")),
            4 => Expect(own, $"send {other} away, refuse {name}", (own, $"books {other}: {name}: away; refuse {name}")),
            5 => Expect($"d{name}", $"record deal; ask {other} record deal-{name}", ($"d{name}", "deal"), (other, $"deal-{name}")),
            _ => Expect(own, $"send {other} {away}record message-{name}", (other, $"message-{name}")),
        };

        Call Expect(string id, string steps, params (string Book, string Line)[] lines)
        {
            Array.ForEach(lines, _expected.Enqueue);
            return new Call(id, steps, Token: name);
        }
    }

    private sealed record Caller(int Number, Random Random, List<Call> Calls);

    private sealed record Call(string Id, string Steps, string Token)
    {
        public List<string>? Reply { get; set; }
    }
}
