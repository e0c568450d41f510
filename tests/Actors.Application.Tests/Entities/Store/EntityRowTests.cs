using System.Collections.Immutable;
using Actors.Clustering;
using Actors.EntityRuntime;
using Actors.Persistence.EntityStore;
using Actors.Replication.Operations;
using Actors.Wire;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests.Durable;

/// <summary>The commits of entities, applied to the journal's state machine.</summary>
public sealed class EntityRowTests
{
    private readonly AppliedGroup _group = new(new JournalMachine()) { HasWallTime = true };

    private JournalClient Journal => field ??= new JournalClient(_group, TimeProvider.System, TimeSpan.FromSeconds(1));

    /// <summary>A commit with each kind of row.</summary>
    internal static async Task<EntityCommit> FullCommitAsync(JournalClient journal, RequestId request)
    {
        var start = await journal.Entities.ReadStartAsync("a");
        var events = new ByteWriter();
        await journal.AddEventsAsync(events, [("secret"u8.ToArray(), [])]);
        var self = new EntityAddress("t", "1", "a", "g");
        var message = new Parcel(ParcelKind.Message, new byte[] { 7 }) { From = self, To = self };
        return new EntityCommit
        {
            PersistenceId = self.Key,
            Head = start.Head with { Type = self.Type, Id = self.Id },
            Highest = start.Highest,
            FirstEvent = start.Highest + 1,
            Events = events.Memory,
            Request = request,
            Answer = new EntityAnswer { Kind = AnswerKind.Refused, Reason = "secret", HasReceipt = true, Fingerprint = 3 }.Encode(),
            Messages = { message, message with { To = self with { Group = "h" } } },
            Timers = { new TimerChange("x", new byte[] { 8 }, Delay: 5) },
            Effects = { new NewEffect(new byte[] { 9 }, "k") },
            Snapshot = new EntitySnapshot(start.Highest + 1, Version: 1, Shape: 2, new Content(0, 0, "secret"u8.ToArray())),
        };
    }

    [Fact]
    public async Task Below_the_eighth_level_a_commit_is_refused_and_stores_nothing()
    {
        _group.RaiseLevel(JournalMachine.SeventhLevel);

        var early = await Assert.ThrowsAsync<OperationFailedException>(async () => await Journal.Entities.RequireLevelAsync());
        var late = await Assert.ThrowsAsync<OperationFailedException>(() => CommitAsync(new RequestId(1, 1)));

        Assert.Contains("needs level 9", early.Message);
        Assert.EndsWith("17 is not a command of this version", late.Message);
        Assert.Empty(_group.State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_without_events_or_the_event_of_an_ordinary_actor_fences_a_writer(bool isOrdinary)
    {
        _group.RaiseLevel(JournalMachine.EighthLevel);
        var stale = await FullCommitAsync(Journal, new RequestId(1, 1));
        await (isOrdinary
            ? Journal.WriteAsync("a", 1, [(new byte[1], [])])
            : Journal.Entities.CommitAsync("a", new EntityCommit { PersistenceId = stale.PersistenceId }));

        Assert.Equal(CommitResult.Fenced, (await Journal.Entities.CommitAsync("a", stale)).Result);
        Assert.False(await Journal.Entities.HasBacklogAsync("a"));
        Assert.False(HasSecret());
    }

    [Fact]
    public async Task Receipts_expire_and_the_call_is_unknown_then()
    {
        _group.RaiseLevel(JournalMachine.EighthLevel);
        RequestId[] ids = [new(Time: 5, 1), RequestId.OfToken("one"u8)];
        foreach (var id in ids)
            await CommitAsync(id);
        Assert.All(await LookUpAsync(), found => Assert.False(found.Answer.IsEmpty));

        _group.Step = TimeSpan.FromDays(2);
        await CommitAsync(RequestId.OfToken("two"u8));

        Assert.Equal([(true, true), (true, false)], (await LookUpAsync()).Select(found => (found.Answer.IsEmpty, found.MayBeForgotten)));

        Task<ReceiptLookup[]> LookUpAsync() => Task.WhenAll(ids.Select(id => Journal.Entities.FindReceiptAsync("a", id)));
    }

    [Fact]
    public async Task A_purge_leaves_no_reply_or_snapshot_of_a_deleted_history()
    {
        _group.RaiseLevel(JournalMachine.EighthLevel);
        await CommitAsync(new RequestId(Time: 1, 1));
        await CommitAsync(RequestId.OfToken("one"u8));
        await Journal.DeleteAsync("a", long.MaxValue);
        await Journal.DeleteSnapshotsAsync("a", JournalMachine.AnySnapshot);
        Assert.True(HasSecret());

        _group.Operate(Operation.Purge(default)).EnsureSuccess();

        Assert.False(HasSecret());
    }

    [Theory]
    [InlineData("purge")]
    [InlineData("new subscription")]
    [InlineData("expiry")]
    public async Task An_erasure_whose_entity_has_died_is_finished_by_the_next(string chance)
    {
        _group.RaiseLevel(JournalMachine.NinthLevel);
        (ReadOnlyMemory<byte>, IReadOnlyList<string>) secret = ("secret"u8.ToArray(), []);
        for (var number = 1; number <= 5_000; number += 500)
            await Journal.WriteAsync("a", number, [.. Enumerable.Repeat(secret, 500)]);
        await CommitAsync(RequestId.OfToken("one"u8));
        var start = await Journal.Entities.ReadStartAsync("a");
        var mark = new ByteWriter();
        await Journal.AddEventsAsync(mark, [(ErasureMark.Create(timestamp: 1), [])]);
        var erasure = new EntityCommit
        {
            PersistenceId = "a"u8.ToArray(),
            Head = start.Head,
            Highest = start.Highest,
            FirstEvent = start.Highest + 1,
            Events = mark.Memory,
            Erasure = start.Highest + 1,
        };
        await Journal.Entities.CommitAsync("a", erasure);
        Assert.True((await Journal.Entities.ReadStartAsync("a")).IsErasing);

        await (chance switch
        {
            "purge" => Task.Run(Purge),
            "expiry" => Journal.ExpireKeptEventsAsync(TimeSpan.Zero),
            _ => Journal.SubscribeAsync(new Subscriber("p", Generation: 1, Slice: default), tag: "", TimeSpan.FromHours(1), committed: 0),
        });

        Assert.False(HasSecret());
        Assert.False((await Journal.Entities.ReadStartAsync("a")).IsErasing);

        void Purge()
        {
            for (var step = default(PurgeStep); step.Point is null;)
                step = PurgeStep.Decode(_group.Operate(Operation.Purge(step.Next)).EnsureSuccess().Payload);
        }
    }

    [Fact]
    public void Any_bytes_are_a_message_of_an_entity_or_are_refused_as_malformed() => Gen.Byte[0, 60].Array.Sample(bytes =>
    {
        Action[] readers = [() => EntityRequest.Decode(bytes), () => EntityAnswer.Decode(bytes), () => EntityCommit.Decode(bytes)];
        Assert.All(readers, read => Assert.True(Record.Exception(read) is null or MalformedException));
    });

    [Fact]
    public void A_request_is_read_as_it_was_written() =>
        Gen.Select(Gen.Long, Gen.ULong, Gen.Byte.Array, Gen.String.AlphaNumeric.List[1, 3]).Sample((time, value, payload, callers) =>
        {
            var id = new RequestId(time, value);
            var read = EntityRequest.Decode(new EntityRequest { Id = id, Payload = payload, Callers = callers }.Encode());
            return read.Id == id && read.Payload.Span.SequenceEqual(payload) && read.Callers!.SequenceEqual(callers);
        });

    private bool HasSecret() => _group.State.Any(row => row.Value.AsSpan().IndexOf("secret"u8) >= 0);

    private async Task CommitAsync(RequestId request) =>
        Assert.Equal(CommitResult.Stored, (await Journal.Entities.CommitAsync("a", await FullCommitAsync(Journal, request))).Result);
}
