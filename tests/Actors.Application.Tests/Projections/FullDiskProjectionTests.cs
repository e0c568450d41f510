using Actors.Hosting.Projections;
using Actors.Persistence.Projections;
using Actors.Replication.Operations;
using Actors.Typed;
using Akka.Coordination;
using Akka.Persistence.Query;

namespace Actors.Application.Tests;

public sealed class FullDiskProjectionTests : ProjectionNode
{
    private const long MoreThanAnyDisk = 1L << 50;

    private TypedGroup<string, long> Model => new(GroupOf<Counts>());

    [Fact, Gate]
    public async Task On_a_full_disk_a_lease_works_and_a_projection_waits_without_skipping()
    {
        More = akka => akka.WithReplicatedLease().WithProjectionPart<Counts>(Name, Source.All, Hasty with { OnFailure = OnFailure.Skip });
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await Admin.PauseAsync(Name);
        await SliceAsync(slice => slice.State is ProjectionState.Paused);
        await WriteAsync("a", 1, 5);

        Options = options => options.DiskReserve = MoreThanAnyDisk;
        await StartAsync();
        await Admin.ResumeAsync(Name);
        await SliceAsync(slice => slice.Error.Contains("no disk space", StringComparison.Ordinal));
        var lease = LeaseProvider.Get(Sys).GetLease("mine", ReplicatedLease.ConfigPath, "a");
        Assert.True(await lease.Acquire());
        Assert.True(await lease.Release());
        Assert.Equal(0, await Model.QueryAsync(""));

        Options = _ => { };
        await StartAsync();
        await UntilAsync(() => Model.QueryAsync(""), count => count == 5);
    }

    [Fact, Gate]
    public async Task The_last_of_the_reserve_takes_no_deletion_while_a_projection_holds_deleted_events()
    {
        More = akka => akka.WithProjectionPart<Counts>(Name, Source.All);
        await StartAsync();
        await SliceAsync(slice => slice.State is ProjectionState.Running);
        await Admin.PauseAsync(Name);
        await SliceAsync(slice => slice.State is ProjectionState.Paused);
        await WriteAsync("a", 1, 5);
        Options = options => options.DiskReserve = MoreThanAnyDisk;
        await StartAsync();
        var journal = await JournalAsync("a");
        await journal.DeleteAsync("a", 1);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => journal.DeleteAsync("a", 2));

        Assert.True(refusal.IsDiskFull);
        Assert.Contains($"drop-deleted {Name} --yes", refusal.Message, StringComparison.Ordinal);
        await journal.DropKeptEventsAsync(Name);
        await journal.DeleteAsync("a", 2);
    }

    /// <summary>The empty command asks for the number of events.</summary>
    private sealed class Counts : StateMachine<string, long>, IProjection<string>
    {
        public string? CommandOf(EventEnvelope envelope) => envelope.Event as string;

        protected override long Apply(string command) => command.Length == 0 ? Counter("events").Value : Counter("events").Add(1);
    }
}
