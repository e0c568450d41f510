using Actors.Membership;
using Actors.Replication;
using Actors.Replication.StateTransfer;
using Actors.Storage;
using Actors.Swarms;
using Actors.TestKit;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.ReplicationTests;

/// <summary>Stories of machines that come back after the log entries that they need were cut. They get the state instead.</summary>
public sealed class TransferStoryTests
{
    private const int Keys = 60;

    [Theory]
    [InlineData(CommitRule.All)]            // the machine was kicked meanwhile
    [InlineData(CommitRule.Majority)]       // the machine was a member all the time
    public void A_machine_that_was_away_while_the_log_was_cut_gets_the_state(CommitRule rule)
    {
        using var story = new Story(3, s => Small(s) with { Commit = rule }).Begin();
        var away = story.Backup;
        story.Node(away).Crash();
        Fill(story, story.Primary, 1000);
        story.Node(away).Restart();
        story.Repeatedly(() => story.Status(away).CommitIndex == story.Status(story.Primary).LastIndex);
        story.Whole();

        Assert.True(BaseOf(story, away).Position.Index > 1, "no state was sent");
        Assert.Equal(rule is CommitRule.All, IdOf(story, away).Joined > LogPosition.Zero);      // a new member id
        AssertSame(story, away);
        Assert.Equal(Outcome.Ok, story.Ended(story.Put(away, "after", "1")).Outcome);
    }

    [Fact, Gate]
    public void The_stored_state_of_a_machine_that_catches_up_is_never_ahead_of_its_stored_log()
    {
        using var story = new Story(3, s => s with { StateFlushInterval = TimeSpan.FromHours(1) }).Begin();
        var away = story.Node(story.Backup);
        away.Crash();
        var value = new string('v', 60_000);
        for (var i = 0; i <= GroupSettings.StateFlushBytes / value.Length + 1; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, $"key {i}", value)).Outcome);
        away.Restart();

        var disk = new LogOnDisk(away, new GroupKeys(story.Settings.Id));
        story.Simulation.RunUntil(() => disk.DurableState > 0, Seconds(30));
        Assert.True(disk.HoldsDurably(disk.DurableState));
    }

    [Fact]
    public void A_wiped_machine_gets_the_state_with_its_sessions_and_tokens()
    {
        using var story = new Story(3, Small).Begin();
        var wiped = story.Backup;
        story.Node(wiped).Crash();
        story.Node(wiped).Disk.Wipe();
        Fill(story, story.Primary, 1000);
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(story.Primary, "n", token: "once")).Outcome);
        story.Node(wiped).Restart();
        story.Whole();
        AssertSame(story, wiped);

        Assert.Equal("", story.Transfer(wiped, wiped));
        story.Repeatedly(() => story.Primary == wiped);
        Assert.Equal(Outcome.Ok, story.Ended(story.Increment(wiped, "n", token: "once")).Outcome);
        Assert.Equal("1", story.Value(story.Get(wiped, "n")));
    }

    [Fact, Gate]
    public void Writes_that_all_members_must_hold_do_not_wait_for_a_machine_that_still_lacks_the_state()
    {
        using var story = new Story(3, s => Small(s) with { Commit = CommitRule.All, TransferBytesPerSecond = 100_000 }).Begin();
        var away = story.Backup;
        story.Node(away).Crash();
        Fill(story, story.Primary, 10_000);
        story.Node(away).Restart();
        var slowest = TimeSpan.Zero;
        for (var i = 0; story.Status(story.Primary).Members.Count < 3; i++)
        {
            Assert.InRange(i, 0, 20_000);
            var put = story.Ended(story.Put(story.Primary, "meanwhile", $"{i}"));
            Assert.Equal(Outcome.Ok, put.Outcome);
            slowest = put.Took > slowest ? put.Took : slowest;
        }

        Assert.InRange(slowest, TimeSpan.Zero, story.Settings.MaxLagTime / 2);
    }

    [Theory, Gate]
    [InlineData(Protocol.PrimaryBackup, CommitRule.All, 3)]
    [InlineData(Protocol.PrimaryBackup, CommitRule.Majority, 3)]
    [InlineData(Protocol.Chain, CommitRule.All, 3)]     // the tail sends the state
    [InlineData(Protocol.Chain, CommitRule.All, 4)]     // a middle member sends the state
    public void One_state_transfer_is_enough_when_more_than_the_limit_of_the_log_is_written_meanwhile(Protocol protocol, CommitRule rule, int nodes)
    {
        using var story = new Story(nodes, s => Slow(s) with { Protocol = protocol, Commit = rule }).Begin();
        var offered = new HashSet<LogPosition>();
        var away = ComeBackLate(story);
        story.Messages = m =>
        {
            if (m is StateOffer offer)
                offered.Add(offer.Position);
        };
        var until = story.Simulation.Now + Seconds(4);
        WriteUntil(story, () => story.Simulation.Now > until);

        Assert.Single(offered);
        story.Whole();
        AssertSame(story, away);
    }

    [Fact, Gate]
    public void The_log_is_not_kept_for_ever_for_a_machine_that_fails_after_it_got_the_state()
    {
        using var story = new Story(3, s => Slow(s) with { Commit = CommitRule.Majority }).Begin();
        var (away, hasState) = (ComeBackLate(story), false);
        story.Messages = m => hasState |= m is Appended appended && appended.From.Node == away && appended.Durable > Keys;
        WriteUntil(story, () => hasState);
        story.Node(away).Crash();
        var (needed, last) = (BaseOf(story, away).Position.Index, story.Status(story.Primary).LastIndex);
        Assert.InRange(BaseOf(story, story.Primary).Position.Index, 0, needed);

        for (var i = needed; i < last + Keys; i += Keys)
            Fill(story, story.Primary, 1000);
        Fill(story, story.Primary, 1000);
        Assert.InRange(LogBytes(story, story.Primary), 1, 2 * story.Settings.LogLimitBytes);
    }

    [Fact]
    public void A_state_transfer_keeps_to_its_limit_of_bytes_in_a_second()
    {
        const int Rate = 100_000;
        using var story = new Story(3, s => Small(s) with { TransferBytesPerSecond = Rate }).Begin();
        var away = story.Backup;
        story.Node(away).Crash();
        Fill(story, story.Primary, 10_000);
        var bySecond = new Dictionary<long, int>();
        story.Messages = m =>
        {
            if (m is StateChunk { SameAs: null } chunk)
                bySecond[(long)story.Simulation.Now.TotalSeconds] = bySecond.GetValueOrDefault((long)story.Simulation.Now.TotalSeconds) + chunk.Pieces.Sum(piece => piece.Bytes.Length);
        };
        story.Node(away).Restart();
        story.Whole();

        Assert.InRange(bySecond.Values.Sum(), Keys * 10_000, 2 * Keys * 10_000);
        Assert.InRange(bySecond.Values.Max(), Rate / 2, Rate + StateRange.ChunksPerFetch * story.Settings.TransferChunkBytes);
        AssertSame(story, away);
    }

    [Fact, Gate]
    public void A_state_transfer_continues_after_a_crash_of_the_receiver()
    {
        using var story = new Story(3, Small).Begin();
        var (away, chunks) = (story.Backup, 0);
        story.Node(away).Crash();
        Fill(story, story.Primary, 40_000);
        var window = 0;
        story.Messages = m =>
        {
            chunks += m is StateChunk { SameAs: null } chunk && chunk.To.Node == away ? 1 : 0;
            window = m is FetchState fetch ? fetch.Chunks : window;
        };
        story.Node(away).Restart();
        story.Simulation.RunUntil(() => chunks > 20, Seconds(30));
        story.Node(away).Crash();
        var (before, lost) = (chunks, window);
        story.Node(away).Restart();
        story.Whole();

        AssertSame(story, away);
        // A chunk has one value. The first window differs, and the last one may not have reached the disk.
        Assert.InRange(chunks - before, Keys - before, Keys - before + StateRange.ChunksPerFetch + lost);
    }

    [Fact, Gate]
    public void A_state_transfer_continues_with_the_next_primary_after_a_crash_of_the_sender()
    {
        using var story = new Story(5, Small).Begin();
        var (away, chunks, same) = (story.Backup, 0, 0);
        story.Node(away).Crash();
        Fill(story, story.Primary, 40_000);
        story.Messages = m =>
        {
            chunks += m is StateChunk { SameAs: null } chunk && chunk.To.Node == away ? 1 : 0;
            same += m is StateChunk { SameAs: not null } ? 1 : 0;
        };
        story.Node(away).Restart();
        story.Simulation.RunUntil(() => chunks > 20, Seconds(30));
        var sender = story.Primary;
        story.Node(sender).Crash();
        story.Repeatedly(() => story.Primary != sender);
        story.Node(sender).Restart();
        story.Whole();

        AssertSame(story, away);
        Assert.True(same > 2, "everything was sent again");
    }

    [Fact, Gate]
    public void A_value_that_is_longer_than_a_chunk_is_sent_in_pieces()
    {
        using var story = new Story(3, s => s with { LogLimitBytes = 20_000 }).Begin();
        var away = story.Backup;
        story.Node(away).Crash();
        story.Node(away).Disk.Wipe();
        var pieces = 0;
        story.Messages = m => pieces += m is StateChunk chunk ? chunk.Pieces.Count(p => !p.EndsValue) : 0;
        for (var i = 0; i < Keys; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, $"k{i}", new string((char)('a' + i % 26), 65_536))).Outcome);
        story.Simulation.RunFor(Seconds(1));        // the state is in the store then
        story.Node(away).Restart();
        story.Whole();

        Assert.True(pieces >= Keys / 2, $"{pieces} pieces");
        AssertSame(story, away);
    }

    [Fact, Gate]
    public void A_link_that_copies_messages_does_not_multiply_the_messages_of_a_state_transfer()
    {
        using var story = new Story(3, s => Small(s) with { TransferChunkBytes = 200 }).Begin();
        var away = story.Backup;
        story.Node(away).Crash();
        story.Node(away).Disk.Wipe();
        Fill(story, story.Primary, 15_000);
        var (first, again, sent) = (new HashSet<(string, int)>(), 0, false);
        story.Messages = m =>
        {
            if (m is FetchState fetch && !first.Add((Convert.ToHexString(fetch.At.Key.Span), fetch.At.Offset)))
                again++;
            sent |= m is StateChunk { Next: null };
        };
        story.Simulation.Network.Faults = new LinkFaults { Duplicate = 0.1 };
        story.Node(away).Restart();
        story.Simulation.RunUntil(() => sent || again > 1000, Seconds(60));
        Assert.True(first.Count > Keys, $"{first.Count} fetches");
        Assert.InRange(again, 0, first.Count / 2);
        story.Simulation.Network.Faults = new LinkFaults();
        story.Whole();
        AssertSame(story, away);
    }

    [Fact, Gate]
    public void A_log_that_is_cut_stays_within_its_limit_on_every_disk()
    {
        using var story = new Story(3, Small).Begin();
        for (var i = 0; i < 5; i++)
            Fill(story, story.Primary, 1000);
        story.Simulation.RunFor(Seconds(1));
        Assert.All([story.Primary, .. story.Backups], node => Assert.InRange(LogBytes(story, node), 1, 2 * story.Settings.LogLimitBytes));
    }

    private static GroupSettings Small(GroupSettings settings) => settings with { LogLimitBytes = 20_000, LogCacheBytes = 5_000 };

    /// <summary>A transfer takes a second. The entries after it take many round trips, and the log may be cut between them.</summary>
    private static GroupSettings Slow(GroupSettings settings) => Small(settings) with { TransferBytesPerSecond = 600_000, WindowBytes = settings.MaxCommandBytes, StateFlushInterval = TimeSpan.FromMilliseconds(2) };

    /// <summary>A backup misses writes until the log is cut, and starts again.</summary>
    private static NodeId ComeBackLate(Story story)
    {
        var away = story.Backup;
        story.Node(away).Crash();
        Fill(story, story.Primary, 10_000);
        story.Node(away).Restart();
        return away;
    }

    private static void WriteUntil(Story story, Func<bool> done)
    {
        for (var i = 0; !done(); i++)
        {
            Assert.InRange(i, 0, 20_000);
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(story.Primary, "meanwhile", new string('m', 1000))).Outcome);
        }
    }

    private static int LogBytes(Story story, NodeId node) => story.Node(node).Disk.Scan(Table.Log, [], null).Sum(entry => entry.Value.Length);

    private static void Fill(Story story, NodeId at, int bytes)
    {
        for (var i = 0; i < Keys; i++)
            Assert.Equal(Outcome.Ok, story.Ended(story.Put(at, $"k{i}", new string((char)('a' + i % 26), bytes))).Outcome);
        story.Simulation.RunFor(Seconds(1));        // the state reaches the disk, and the log is cut
    }

    private static LogBase BaseOf(Story story, NodeId node) =>
        story.Node(node).Disk.Get(Table.Meta, new GroupKeys(story.Settings.Id).Base) is { } bytes ? LogBase.Decode(bytes) : default;

    private static MemberId IdOf(Story story, NodeId node) =>
        MembershipRecord.Decode(story.Node(node).Disk.Get(Table.Meta, new GroupKeys(story.Settings.Id).Membership)!).Id;

    private static void AssertSame(Story story, NodeId node)
    {
        story.Simulation.RunFor(Seconds(1));
        for (var i = 0; i < Keys; i++)
            Assert.Equal(story.Value(story.Get(story.Primary, $"k{i}")), story.Value(story.Get(node, $"k{i}", ReadMode.Stale)));
    }
}
