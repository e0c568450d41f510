using Actors.Backups;
using Actors.Clustering;
using Actors.Tests.ClusteringTests;

namespace Actors.Tests.BackupTests;

/// <summary>A restore under another name is interrupted in a cluster that serves clients.</summary>
public sealed class UnfinishedCopyTests : BackupStory
{
    private static readonly RestoreOptions OrdersAsCopy = new() { Selection = Orders, As = "copy" };

    private Catalog Catalog => Cluster["n2"].Node.Catalog!;

    [Theory, Gate]
    [InlineData("keyspace", "orders")]
    [InlineData("group", "stock")]
    public void The_status_names_the_copy_and_it_counts_only_when_it_is_finished(string kind, string name)
    {
        var options = new RestoreOptions { Selection = BackupSelection.Of(name, kind is "keyspace"), As = "copy" };
        options = options with { Backup = BeginAndBackUp().Id };

        Interrupt(options);

        var report = Cluster.Await(Cluster["n2"].Admin.ExamineAsync());
        var trouble = Assert.Single(report.Troubles);
        Assert.Equal((TroubleKind.Restore, 1), (trouble.Kind, report.Weakest!.Survives));
        Assert.Matches($"'actors restore --{kind} {name} --as copy --backup {options.Backup}.*'actors {kind} delete copy'", trouble.Line);
        Assert.Empty(Cluster.Await(Cluster["n2"].Node.NewProbes().WhyNeededAsync()));
        var backup = Cluster.Await(BackUp());
        Assert.Equal($"{kind} 'copy' is not saved, because its restore is not complete", Assert.Single(backup.Warnings));
        Assert.Equal(backup.Id, Cluster["n1"].Admin.BackupStatus.LastGoodId);

        Cluster.Await(Restore(options, at: "n2"));
        Assert.Equal("saved", Get("copy"));
        ShouldCount();
    }

    [Fact, Gate]
    public void A_new_keyspace_with_the_name_of_a_dropped_copy_counts()
    {
        BeginAndBackUp();
        Interrupt(OrdersAsCopy);
        Cluster.Await(Catalog.Deletions.DeleteAsync(new DeletionPlan("copy", IsKeyspace: true)));
        Interrupt(OrdersAsCopy);
        Assert.Single(Cluster.Await(BackUp()).Warnings);

        Cluster.Await(Catalog.Deletions.DeleteAsync(new DeletionPlan("copy", IsKeyspace: true)));
        Cluster.Await(Catalog.Creations.CreateAsync(Definition.Named("copy", isKeyspace: true)));

        ShouldCount();
    }

    [Fact]
    public void A_keyspace_counts_when_a_write_has_ended_the_restore_into_it()
    {
        BeginAndBackUp();
        Cluster.Await(Catalog.Creations.CreateAsync(Definition.Named("copy", isKeyspace: true)));
        var restore = Restore(OrdersAsCopy);
        RunUntilRequest((_, path) => IsChunk(path), seconds: 5);
        Put("copy", "early", "kept");

        ShouldFail(restore, ".*the group is not empty.*");

        ShouldCount();
    }

    private void ShouldCount()
    {
        Cluster.Wait(10);
        Assert.Empty(Cluster.Await(Cluster["n2"].Admin.ExamineAsync()).Troubles);
        Assert.Contains(Cluster.Await(BackUp()).Parts, part => part.Name is "copy");
    }
}
