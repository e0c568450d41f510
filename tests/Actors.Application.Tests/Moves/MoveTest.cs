using Actors.Application.Tests.Transactions;
using Actors.Hosting;
using Actors.Persistence.Moves;
using Akka.Persistence.Hosting;

namespace Actors.Application.Tests.Moves;

/// <summary>An application with a second journal of four groups.</summary>
public abstract class MoveTest : DealTest
{
    private protected const string From = "akka.persistence.journal.replicated";
    private protected const string To = "akka.persistence.journal.large";

    private protected JournalGroups Target => HostParts.Of(App.System).Journals.DataOf(To).Known!;

    /// <param name="groups">Those of the source.</param>
    private protected async Task StartAsync(int groups, bool hasMoved, Action<ActorsBuilder>? more = null)
    {
        await StartAsync(groups, actors =>
        {
            actors.ConfigureAkka(akka => akka.WithJournalAndSnapshot(
                new ReplicatedJournalOptions(hasMoved, "large") { Groups = 4, MovesFrom = From },
                new ReplicatedSnapshotOptions(hasMoved, "large")));
            more?.Invoke(actors);
        });
        await HostParts.Of(App.System).Journals.DataOf(To).FindAsync();
    }

    private protected Task PrepareAsync() => JournalMove.PrepareAsync(App.System, To);

    private protected Task CompleteAsync() => JournalMove.CompleteAsync(App.System, To);

    /// <summary>Copies all, the rows of entities too, and then fails.</summary>
    private protected async Task BreakOffAsync()
    {
        await PrepareAsync();
        var run = await MoveRun.CreateAsync(Journal, Target);
        await Assert.ThrowsAsync<IOException>(() => run.CompleteAsync(From, _ => Task.FromException(new IOException()), default));
    }

    private protected async Task<List<string>> TargetBacklogAsync(Replication.BacklogList list)
    {
        var lists = await Task.WhenAll(Target.Names.Select(group => Admin.ListBacklogAsync(group, list)));
        return [.. lists.SelectMany(items => items).Select(item => item.Text)];
    }
}
