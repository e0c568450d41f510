using System.Text;
using Actors.Hosting;
using Actors.Persistence.EntityStore;
using Actors.Wire;
using Akka.Hosting;

namespace Actors.Benchmarks.Ageing;

/// <summary>The rows of entities in two journal groups. An operation first empties the inbox of its entity, as its actor would.</summary>
internal abstract class EntitySubject : JournalSubject
{
    public override bool ExpiresByTime => true;

    private JournalGroups Journal => field ??= HostParts.Of(System).Journals.DataOf(JournalPlugins.Replicated.Journal).Known!;

    public override void AddTo(AkkaConfigurationBuilder akka) =>
        base.AddTo(akka.AddHocon("akka.persistence.journal.replicated.groups = 2", HoconAddMode.Prepend));

    protected override Task PrepareAsync() => Task.CompletedTask;

    protected abstract EntityCommit CommitOf(long number);

    protected EntityAddress AddressOf(long number)
    {
        var id = $"entity-{number % Live}";
        return new EntityAddress(Part, id, id, Journal.Names[Journal.IndexOf(id)]);
    }

    protected override async Task OperateAsync(long number)
    {
        var self = AddressOf(number);
        var journal = (await Journal.WriterAsync(self.Id)).Entities;
        if (number % Live == 0)
            await journal.ReadDueAsync(DueList.PrefixOf(DueKind.Inbox, Part), after: []);
        var (version, inbox) = await journal.ReadInboxAsync(self.Id, after: 0);
        foreach (var commit in inbox.Items.Select(item => new EntityCommit { Handled = item.Number }).Append(CommitOf(number)))
        {
            commit.PersistenceId = self.Key;
            commit.Head = new EntityHead(version, RepeatedUpTo: 0, Part, self.Id);
            (var result, version) = await journal.CommitAsync(self.Id, commit);
            Require(result is CommitResult.Stored, $"a commit of {self.Id} is {result}");
        }
    }
}

/// <summary>Each operation stores the receipt of a call or of a token.</summary>
internal sealed class EntityReceiptSubject : EntitySubject
{
    protected override EntityCommit CommitOf(long number) =>
        new() { Request = number % 2 == 0 ? RequestId.New() : RequestId.OfToken(BitConverter.GetBytes(number)), Answer = Payload };
}

/// <summary>Each turnover sends to other entities, so channels open and close.</summary>
internal sealed class EntityChannelSubject : EntitySubject
{
    protected override EntityCommit CommitOf(long number) => new()
    {
        Messages = { new Parcel(ParcelKind.Message, Payload) { From = AddressOf(number), To = AddressOf(number + (number / Live)) } },
    };
}

/// <summary>Each operation sets a timer with a new name.</summary>
internal sealed class EntityTimerSubject : EntitySubject
{
    protected override EntityCommit CommitOf(long number) =>
        new() { Timers = { new TimerChange($"{number}", Payload, Delay: (long)Retention.TotalMilliseconds / 2) } };
}

/// <summary>Each operation gives an entity two events, a timer and the receipt of a token, and then erases it.</summary>
internal sealed class EntityErasureSubject : JournalSubject
{
    /// <summary>An erased id stays. So the state levels off only if the same entities are erased again and again.</summary>
    public bool HasNewIds { get; set; }

    public override bool ExpiresByTime => true;

    protected override int Weight => 4;

    private JournalGroups Journal => field ??= HostParts.Of(System).Journals.DataOf(JournalPlugins.Replicated.Journal).Known!;

    protected override async Task PrepareAsync()
    {
        var journal = (await Journal.WriterAsync(Part)).Entities;
        await journal.RequireLevelAsync();
    }

    protected override async Task OperateAsync(long number)
    {
        var id = $"{(HasNewIds ? number : number % Live):d7}";
        var persistenceId = $"{Part}|{id}";
        var journal = (await Journal.WriterAsync(persistenceId)).Entities;
        var start = await journal.ReadStartAsync(persistenceId);
        Require(start.Erasure == start.Highest, $"{persistenceId} does not end with an erasure");
        var (version, highest) = (start.Head.Version, start.Highest);

        var token = RequestId.OfToken(BitConverter.GetBytes(number));
        var timer = new TimerChange("expiry", Payload, Delay: TimeSpan.MillisecondsPerDay);
        await CommitAsync(new() { Request = token, Answer = Payload, Timers = { timer } }, Payload, Payload);
        await CommitAsync(new() { Request = RequestId.New(), Erasure = highest + 1 }, ErasureMark.Create(DateTime.UtcNow.Ticks));

        async Task CommitAsync(EntityCommit commit, params byte[][] contents)
        {
            var events = new ByteWriter();
            await journal.Events.AddEventsAsync(events, [.. contents.Select(content => (content, (string[])[]))]);
            commit.PersistenceId = Encoding.UTF8.GetBytes(persistenceId);
            commit.Head = new EntityHead(version, RepeatedUpTo: 0, Part, id);
            commit.Highest = highest;
            commit.FirstEvent = highest + 1;
            commit.Events = events.Memory;
            (var result, version) = await journal.CommitAsync(persistenceId, commit);
            Require(result is CommitResult.Stored, $"a commit of {persistenceId} is {result}");
            highest += contents.Length;
        }
    }
}
