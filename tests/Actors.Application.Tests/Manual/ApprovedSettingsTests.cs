using Akka.Configuration.Hocon;

namespace Actors.Application.Tests;

/// <summary>Akka ignores a setting that nobody reads. So after a rename, a user would get the default without a word.</summary>
[Trait("Part", "checks")]
public sealed class ApprovedSettingsTests
{
    [Fact]
    public void The_settings_of_the_journal_the_lease_and_fast_failover_and_their_defaults_are_the_approved_ones() =>
        Approved.Require(
            "PersistenceSettings",
            Settings("akka", JournalFeature.Defaults.GetValue("akka")).Order(StringComparer.Ordinal),
            "A configuration that a release accepts must keep its meaning.");

    private static IEnumerable<string> Settings(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Settings($"{path}.{item.Key}", item.Value))
        : [$"{path} = \"{value.GetString()}\""];
}
