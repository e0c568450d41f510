using System.Net;
using Actors.Hosting.Http;
using Actors.Replication;
using Actors.Storage;
using Actors.Tests.NodeTests;

namespace Actors.Tests.HttpHostingTests;

/// <summary>With the least memory, two bodies of 1 MiB are read at a time, and eight wait.</summary>
public sealed class BodyAdmissionTests
{
    private const int MiB = 1 << 20;

    private readonly BodyAdmission _admission = new(new RequestBudget(new MemoryBudget(MemoryBudget.Least)), MiB, new StoppedTime());

    [Fact]
    public async Task Large_bodies_wait_in_order_and_a_small_one_passes_them()
    {
        using var first = await TakeAsync(MiB);
        using var second = await TakeAsync(MiB);
        var (third, fourth) = (TakeAsync(MiB), TakeAsync(MiB));
        (await TakeAsync(100)).Dispose();
        Assert.False(third.IsCompleted);

        first.Dispose();
        await third;
        Assert.False(fourth.IsCompleted);
        second.Adjust(-MiB);
        await fourth;
    }

    [Fact]
    public async Task A_stuck_group_leaves_room_for_one_large_body_after_another_to_a_second_group()
    {
        using var stuck = await TakeAsync(2 * MiB);
        var waiting = TakeAsync(MiB);

        for (var i = 0; i < 3; i++)
        {
            using var other = new BodyAdmission.Ticket(_admission, "other");
            Assert.True(other.TakeAsync(MiB, CancellationToken.None).AsTask().IsCompletedSuccessfully);
            (await TakeAsync(100)).Dispose();
        }

        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public async Task A_full_queue_refuses_at_once_and_clients_that_leave_it_hold_nothing()
    {
        using var all = await TakeAsync(2 * MiB);
        using var gone = new CancellationTokenSource();
        var waiting = Enumerable.Range(0, 8).Select(_ => TakeAsync(MiB, gone.Token)).ToList();
        Assert.Equal(429, (await Assert.ThrowsAsync<ProblemException>(() => TakeAsync(MiB))).Problem.Status);
        Assert.DoesNotContain(waiting, body => body.IsCompleted);

        await gone.CancelAsync();
        await Assert.ThrowsAsync<ProblemException>(() => Task.WhenAll(waiting));
        var next = Task.WhenAll(TakeAsync(MiB), TakeAsync(MiB));
        all.Dispose();
        await next;
    }

    [Fact, Gate]
    public async Task A_write_without_room_gets_429_before_it_sends_its_body_and_reads_continue()
    {
        await using var node = await NodeServer.StartAsync();
        await node.PutAsync("a", "1");
        using (var all = new BodyAdmission.Ticket(node.Service<BodyAdmission>()))
        {
            all.Adjust(1024 * MiB);
            var answer = await node.SendRawAsync(
                "POST /v1/groups/default/puts HTTP/1.1\r\nHost: localhost\r\nContent-Length: 900000\r\nExpect: 100-continue\r\n\r\n",
                until: "}");

            Assert.Matches("(?s)^HTTP/1.1 429.*Retry-After: 1.*actors.memory.*not-applied", answer);
            Assert.Equal(HttpStatusCode.OK, (await node.GetAsync("/v1/groups/default/keys/a")).StatusCode);
        }

        await node.PutAsync("a", "2");
    }

    [Fact, Gate]
    public async Task Malformed_bodies_give_their_room_back()
    {
        await using var node = await NodeServer.StartAsync();
        for (var i = 0; i < 20; i++)
            Assert.Equal(400, (int)(await node.SendAsync(HttpMethod.Post, "/v1/groups/default/puts", new byte[MiB])).StatusCode);
    }

    private async Task<BodyAdmission.Ticket> TakeAsync(int length, CancellationToken cancellation = default)
    {
        var ticket = new BodyAdmission.Ticket(_admission);
        await ticket.TakeAsync(length, cancellation).AsTask().WaitAsync(TimeSpan.FromMinutes(1), CancellationToken.None);
        return ticket;
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
    }
}
