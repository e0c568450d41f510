using Akka.Cluster.Hosting;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Application.Tests;

public sealed class SettingsTests
{
    private const string Store = "akka.cluster.sharding.remember-entities-store";
    private const string Plugin = "akka.persistence.journal.plugin";

    [Fact]
    public void Remembered_entities_are_in_the_journal_unless_the_application_says_otherwise()
    {
        Assert.Equal("eventsourced", Configured("", Store));
        Assert.Equal("ddata", Configured($"{Store} = ddata", Store));
    }

    [Fact]
    public void The_journal_is_the_default_one_unless_the_application_says_otherwise()
    {
        Assert.Equal("akka.persistence.journal.replicated", Configured("", Plugin));
        Assert.Equal("akka.persistence.journal.inmem", Configured($"{Plugin} = akka.persistence.journal.inmem", Plugin));
    }

    [Fact]
    public void A_lease_alone_changes_no_journal() => Assert.False(Builder("").WithReplicatedLease().Configuration.Value.HasPath(Plugin));

    private static string Configured(string own, string setting) => Builder(own).WithJournalPart().Configuration.Value.GetString(setting);

    private static AkkaConfigurationBuilder Builder(string own) => new AkkaConfigurationBuilder(new ServiceCollection(), "test").AddHocon(own, HoconAddMode.Prepend).WithClustering();
}
