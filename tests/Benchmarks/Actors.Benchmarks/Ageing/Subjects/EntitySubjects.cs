using Actors.Persistence;
using Actors.Persistence.EntityStore;
using Akka.Hosting;

namespace Actors.Benchmarks.Ageing;

/// <summary>The rows of entities in two journal groups. An operation first empties the inbox of its entity, as its actor would.</summary>
internal abstract class EntitySubject : JournalSubject
{
    public override bool ExpiresByTime => true;

    private JournalGroups Journal => field ??= PersistenceGroups.Of(System).DataOf(JournalPlugins.Replicated.Journal).Known!;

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
