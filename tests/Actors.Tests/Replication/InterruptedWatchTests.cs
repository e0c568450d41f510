using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Client;
using Actors.Replication.Operations;

namespace Actors.Tests.ReplicationTests;

/// <summary>A watch whose replica starts again or leaves the group.</summary>
public sealed class InterruptedWatchTests
{
    private static readonly GroupEvent[] Changes = [Change(3, "a"), Change(5, "b") with { More = true }, Change(5, "c"), Change(6, "d")];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_watch_resumes_with_each_change_once_also_in_the_middle_of_a_command(int beforeTheEnd)
    {
        var watch = GroupThatEndsItsFirstWatch(beforeTheEnd).WatchAsync(prefix: default, after: null, CancellationToken.None);

        Assert.Equal(Changes, await watch.Take(Changes.Length).ToArrayAsync());
    }

    [Fact]
    public async Task A_watch_that_does_not_know_where_to_resume_throws()
    {
        var watch = GroupThatEndsItsFirstWatch(changes: 0).WatchAsync(prefix: default, after: null, CancellationToken.None);

        var failure = await Assert.ThrowsAsync<OperationFailedException>(() => watch.ToListAsync().AsTask());
        Assert.Equal(Outcome.Unavailable, failure.Outcome);
    }

    private static GroupEvent Change(long index, string key) => new(index, System.Text.Encoding.UTF8.GetBytes(key), Payload: default);

    private static GroupHandle GroupThatEndsItsFirstWatch(int changes) => new(new GroupId("keys"), client: _ => { }, message =>
    {
        switch (message)
        {
            case AskRevision m:
                m.Complete(Changes[^1].Index);
                break;
            case Subscribe { After: null } m:
                Assert.All(Changes[..changes], change => Assert.True(m.Writer.TryWrite(change)));
                m.Writer.Complete();
                break;
            case Subscribe m:
                Assert.All(Changes.Where(change => change.Index > m.After), change => Assert.True(m.Writer.TryWrite(change)));
                break;
        }
    });
}
