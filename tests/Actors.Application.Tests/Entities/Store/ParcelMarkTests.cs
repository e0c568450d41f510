using Actors.Persistence.EntityStore;
using Actors.Replication;
using Actors.Replication.Backlog;
using Actors.Replication.Operations;
using Actors.Wire;
using CsCheck;

namespace Actors.Application.Tests.Durable;

/// <summary>The marks of parcels, applied to the journal's state machine.</summary>
public sealed class ParcelMarkTests
{
    private readonly AppliedGroup _group = new(new JournalMachine()) { HasWallTime = true };

    private EntityJournal Journal => field ??= new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1)).Entities;

    /// <summary>Fills the inbox of a new entity with the id <c>a</c>.</summary>
    internal static Task SendAsync(EntityJournal journal, int messages)
    {
        var self = new EntityAddress("t", "1", "a", "g");
        var commit = new EntityCommit { PersistenceId = self.Key, Head = EntityHead.None with { Type = self.Type, Id = self.Id } };
        commit.Messages.AddRange(Enumerable.Repeat(new Parcel(ParcelKind.Message, new byte[] { 7 }) { From = self, To = self }, messages));
        return journal.CommitAsync("a", commit);
    }

    [Fact]
    public async Task Below_the_ninth_level_a_mark_is_refused_as_an_older_replica_does()
    {
        _group.RaiseLevel(JournalMachine.EighthLevel);
        await SendAsync(Journal, messages: 1);

        var refusal = await Assert.ThrowsAsync<OperationFailedException>(() => MarkAsync(1));

        Assert.EndsWith("18 is not a command of this version", refusal.Message);
        Assert.False(HasMarks());
    }

    [Fact]
    public async Task The_fourth_process_parks_a_parcel_and_a_repeated_mark_counts_once()
    {
        await StartAsync();

        Assert.All(await MarkAsync(1, 1, 2, 2, 3, 3), result => Assert.Equal(MarkResult.Stored, result));

        Assert.Equal([MarkResult.Parked, MarkResult.NotWaiting], await MarkAsync(4, 5));
        Assert.Equal("'a': message from 'a': 3 processes have died in its handler", Assert.Single(Review(step: null).Items).Text);
        Assert.Equal(CommitResult.Fenced, await HandleAsync());
    }

    [Fact]
    public async Task A_process_that_survives_the_handler_removes_all_marks()
    {
        await StartAsync();
        await MarkAsync(1, 2, 3);

        await Journal.MarkAsync(new ParcelMark("a", Number: 1, Process: 3) { HasSurvived = true });

        Assert.All(await MarkAsync(4, 5, 6), result => Assert.Equal(MarkResult.Stored, result));
    }

    [Fact]
    public async Task A_parcel_that_an_operator_runs_keeps_its_time_and_its_number_and_gets_three_new_tries()
    {
        await StartAsync();
        var before = await FirstAsync();
        await MarkAsync(1, 2, 3, 4);

        Assert.Equal(1, Review(StepKind.Run).Changed);

        var after = await FirstAsync();
        Assert.Equal(before.Number, after.Number);
        Assert.Equal(before.Row.Encode(), after.Row.Encode());
        Assert.Equal([MarkResult.Stored, MarkResult.Stored, MarkResult.Stored, MarkResult.Parked], await MarkAsync(5, 6, 7, 8));
    }

    [Fact]
    public async Task The_commit_of_the_handler_removes_the_marks_and_a_late_one_stores_nothing()
    {
        await StartAsync();
        await MarkAsync(1, 2);
        Assert.True(HasMarks());

        Assert.Equal(CommitResult.Stored, await HandleAsync());

        Assert.Equal([MarkResult.NotWaiting], await MarkAsync(3));
        Assert.False(HasMarks());
    }

    [Fact]
    public void Any_bytes_are_a_mark_or_are_refused_as_malformed() =>
        Gen.Byte[0, 40].Array.Sample(bytes => Record.Exception(() => ParcelMark.Decode(bytes)) is null or MalformedException);

    private Task StartAsync()
    {
        _group.RaiseLevel(JournalMachine.NinthLevel);
        return SendAsync(Journal, messages: 2);
    }

    private Task<MarkResult[]> MarkAsync(params long[] processes) =>
        Task.WhenAll(processes.Select(process => Journal.MarkAsync(new ParcelMark("a", Number: 1, process))));

    private async Task<InboxItem> FirstAsync() => (await Journal.ReadInboxAsync("a", after: 0)).Page.Items[0];

    private async Task<CommitResult> HandleAsync()
    {
        var start = await Journal.ReadStartAsync("a");
        var commit = new EntityCommit { PersistenceId = "a"u8.ToArray(), Head = start.Head, Handled = 1 };
        return (await Journal.CommitAsync("a", commit)).Result;
    }

    private BacklogPage Review(StepKind? step) =>
        BacklogPage.Decode(_group.Operate(Operation.Review(new BacklogReview(BacklogList.Parked, step, Id: "", From: []))).Payload);

    private bool HasMarks()
    {
        byte[] prefix = [.. EntitySpace.PrefixOf("a"u8), (byte)EntityRow.Marks];
        return _group.Places.Any(key => key.AsSpan().StartsWith(prefix));
    }
}
