using System.Text;
using Actors.Delivery;
using Actors.Storage;
using Akka.Actor;
using Akka.Event;
using static Actors.Tests.SimulationTests.TestActors;

namespace Actors.Tests.DeliveryTests;

/// <summary>Consumers that are slow, pass messages over, stop, or use their buffers again.</summary>
public sealed class ConsumerTests
{
    private static readonly DeliverySettings Once = new() { Guarantee = Guarantee.EffectivelyOnce, Level = AckLevel.Processed };

    [Fact]
    public void A_slow_consumer_has_the_changes_of_all_its_jobs_stored()
    {
        using var story = new LinkStory(Once, durableOutbox: true, durableInbox: true);
        story.JobTime = _ => TimeSpan.FromMilliseconds(200);
        story.Replies = Changes;
        story.Send(Jobs(300));
        story.RunFor(70);

        Assert.Equal(300, story.Outcomes.Count(outcome => outcome.Status is DeliveryStatus.Processed));
        Assert.Equal(Jobs(300), StoredJobs(story));
    }

    [Fact]
    public void A_slow_consumer_gets_no_job_twice()
    {
        using var story = new LinkStory(new DeliverySettings { Level = AckLevel.Processed });
        story.JobTime = _ => TimeSpan.FromMilliseconds(200);
        story.Send(Jobs(300));
        story.RunFor(120);

        Assert.Equal(Jobs(300), story.Contents);
    }

    [Fact]
    public void The_time_of_a_message_does_not_run_behind_the_messages_of_another_sender()
    {
        using var story = new LinkStory(Once);
        story.JobTime = _ => TimeSpan.FromSeconds(20);
        story.AddSender("t", origin: "t");
        foreach (var job in Jobs(5))
            story.Tell("t", "link", job);
        story.RunFor(1);
        story.Send("last");
        story.RunFor(130);

        Assert.Equal(DeliveryStatus.Processed, Assert.Single(story.Outcomes).Status);
    }

    [Fact]
    public void Messages_that_a_busy_consumer_passes_over_become_dead_letters_together()
    {
        using var story = new LinkStory(Once);
        story.JobTime = _ => TimeSpan.FromSeconds(1);
        story.Replies = job => Jobs(3).Contains(job) ? null : Confirm.Instance;
        story.Send(Jobs(100));
        story.RunFor(40);

        Assert.Equal(Jobs(3), DeadLetters(story));
        story.RunFor(70);
        Assert.Equal(97, story.Outcomes.Count(outcome => outcome.Status is DeliveryStatus.Processed));
    }

    [Fact]
    public void A_job_that_takes_too_long_is_the_only_dead_letter_and_its_consumer_learns_that_it_is_not_stored()
    {
        using var story = new LinkStory(Once, durableInbox: true);
        var log = Log(story);
        story.JobTime = job => TimeSpan.FromSeconds(job == "j001" ? 55 : 25);
        story.Replies = Changes;
        story.Send(Jobs(3));
        story.RunFor(120);

        Assert.Equal(["j001"], DeadLetters(story));
        Assert.Equal(["j002", "j003"], StoredJobs(story));
        Assert.Equal([new NotStored("j001", "the consumer took longer than 00:00:30 (ConsumerTimeout)")], story.NotStored);
        Assert.Single(log, line => $"{line}".Contains("comes too late, and its changes are not stored", StringComparison.Ordinal));
    }

    [Fact]
    public void A_consumer_learns_that_its_changes_are_not_stored_when_their_sender_has_stopped()
    {
        using var story = new LinkStory(Once, durableInbox: true);
        story.JobTime = _ => TimeSpan.FromSeconds(5);
        story.Replies = Changes;
        story.Send("j001");
        story.RunFor(1);
        story.Tell("s", "link", PoisonPill.Instance);
        story.RunFor(10);

        Assert.Empty(StoredJobs(story));
        Assert.Equal([new NotStored("j001", "its sender has stopped or was replaced")], story.NotStored);
    }

    [Theory]
    [InlineData(AckLevel.Received)]
    [InlineData(AckLevel.Delivered)]
    [InlineData(AckLevel.Processed)]
    public void Nothing_is_acknowledged_for_a_dead_consumer_and_its_successor_gets_the_messages(AckLevel level)
    {
        using var story = new LinkStory(new DeliverySettings { Level = level });
        var log = Log(story);
        story.RunFor(1);
        story.Tell("r", "consumer", PoisonPill.Instance);
        story.Send(Jobs(3));
        story.RunFor(200);

        Assert.Empty(story.Outcomes);
        var fault = Assert.Single(LinkHealth.Of(story.Sim.System).Faults);
        Assert.StartsWith("receiver inbox stops because its consumer", fault, StringComparison.Ordinal);
        Assert.Single(log, line => $"{line}".Contains(fault, StringComparison.Ordinal));

        story.StartConsumer();
        story.RunFor(20);

        Assert.Equal(Jobs(3), story.Contents);
        Assert.Equal(3, story.Outcomes.Count());
        Assert.Empty(LinkHealth.Of(story.Sim.System).Faults);
    }

    [Fact]
    public void The_last_confirmation_of_a_consumer_that_stops_is_stored_and_acknowledged()
    {
        using var story = new LinkStory(Once, durableInbox: true);
        story.Replies = job =>
        {
            story.Tell("r", "consumer", PoisonPill.Instance);
            return Changes(job);
        };
        story.Send("j001");
        story.RunFor(5);

        Assert.Equal(DeliveryStatus.Processed, Assert.Single(story.Outcomes).Status);
        Assert.Equal(["j001"], StoredJobs(story));
    }

    [Fact]
    public void A_consumer_may_use_its_buffers_again_as_soon_as_it_has_replied()
    {
        using var story = new LinkStory(Once, durableInbox: true);
        var writes = new WriteSet();
        var buffer = new byte[4];
        story.Replies = job =>
        {
            Encoding.ASCII.GetBytes(job, buffer);
            writes.Clear();
            writes.Put(Table.State, Key(job), buffer);
            return new Processed(writes);
        };
        story.Send(Jobs(20));
        story.RunFor(5);

        Assert.Equal(Jobs(20), StoredJobs(story));
    }

    private static IEnumerable<string> Jobs(int count) => Enumerable.Range(1, count).Select(i => $"j{i:D3}");

    private static byte[] Key(string job) => ReliableDelivery.StateKey(LinkStory.Inbox, Encoding.ASCII.GetBytes(job));

    private static Processed Changes(string job)
    {
        var writes = new WriteSet();
        writes.Put(Table.State, Key(job), Encoding.ASCII.GetBytes(job));
        return new Processed(writes);
    }

    private static IEnumerable<string> StoredJobs(LinkStory story) =>
        story.Receiver.Disk.Scan(Table.State, Key("j"), Key("k")).Select(pair => Encoding.ASCII.GetString(pair.Value));

    private static IEnumerable<string> DeadLetters(LinkStory story) =>
        story.Outcomes.Where(outcome => outcome.Status is DeliveryStatus.DeadLettered).Select(outcome => (string)outcome.Tag!);

    private static List<object> Log(LinkStory story)
    {
        var lines = new List<object>();
        story.Sim.AddNode("log", node => story.Sim.System.EventStream.Subscribe(node.Record("log", lines), typeof(LogEvent)));
        return lines;
    }
}
