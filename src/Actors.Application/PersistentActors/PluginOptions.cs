using System.Globalization;
using System.Text;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;

namespace Actors.Persistence;

/// <summary>A replicated journal, for Akka's <c>WithJournal</c> and <c>ShardOptions</c>.</summary>
/// <remarks>
/// The application also needs <c>AddActors</c> or <c>AddReplication</c>.
/// <c>Serializer</c> replaces only the binding of <c>System.Object</c>. A circuit breaker is slow, so the journal has one only if you set
/// <c>max-failures</c>, or a <c>call-timeout</c> below <c>timeout</c>. Akka's health check commits an empty command in each group, and
/// fails after 3 s.
/// </remarks>
/// <param name="isDefaultPlugin">True makes it the journal of all actors that name no other.</param>
/// <param name="identifier">The last part of the plugin id. Each id has its own data.</param>
public sealed class ReplicatedJournalOptions(bool isDefaultPlugin = true, string identifier = "replicated")
    : JournalOptions(isDefaultPlugin)
{
    /// <inheritdoc/>
    public override string Identifier { get; set; } = identifier;

    /// <summary>The group with the data. By default <c>persistence</c>, or <c>persistence.NAME</c> for another identifier.</summary>
    public string? Group { get; set; }

    /// <summary>Over how many groups the persistence ids are spread: 1, the default, to 64. The first write fixes it.</summary>
    public int? Groups { get; set; }

    /// <summary>The plugin id of the source of a <see cref="JournalMove"/>. This journal serves nobody until it has that data.</summary>
    public string? MovesFrom { get; set; }

    /// <summary>How long a request may wait for its group. Default 30 s. Akka's own limits follow it.</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>How long a deleted event is kept for a projection that has not read it yet: 0 to 7 days. Default 1 hour.</summary>
    public TimeSpan? KeepDeletedEvents { get; set; }

    /// <summary>The id of this journal's <see cref="ReplicatedReadJournal"/>.</summary>
    public string QueryPluginId => $"akka.persistence.query.journal.{Identifier}";

    /// <inheritdoc/>
    protected override Config InternalDefaultConfig => JournalFeature.Defaults.GetConfig(JournalPlugins.Replicated.Journal);

    /// <inheritdoc/>
    protected override StringBuilder Build(StringBuilder sb)
    {
        sb.Set("group", Group?.ToHocon()).Set("groups", Groups?.ToHocon()).SetTimeout(PluginId, Timeout)
            .Set("keep-deleted-events", KeepDeletedEvents).Set("moves-from", MovesFrom?.ToHocon())
            .Set("recovery-event-timeout", Timeout + TimeSpan.FromSeconds(30));
        return base.Build(sb)
            .Set($"{QueryPluginId}.class", $"\"{typeof(ReplicatedReadJournalProvider).FullName}, Actors.Application\"")
            .Set($"{QueryPluginId}.write-plugin", PluginId);
    }
}

/// <summary>A replicated snapshot store, for Akka's <c>WithSnapshot</c> and <c>ShardOptions</c>.</summary>
/// <remarks>The builder also needs a journal: see <see cref="ReplicatedJournalOptions"/>.</remarks>
/// <param name="isDefaultPlugin">True makes it the snapshot store of all actors that name no other.</param>
/// <param name="identifier">The last part of the plugin id. The snapshots are in the groups of the journal with this identifier.</param>
public sealed class ReplicatedSnapshotOptions(bool isDefaultPlugin = true, string identifier = "replicated")
    : SnapshotOptions(isDefaultPlugin)
{
    /// <inheritdoc/>
    public override string Identifier { get; set; } = identifier;

    /// <inheritdoc cref="ReplicatedJournalOptions.Timeout"/>
    public TimeSpan? Timeout { get; set; }

    /// <inheritdoc/>
    protected override Config InternalDefaultConfig => JournalFeature.Defaults.GetConfig(JournalPlugins.Replicated.SnapshotStore);

    /// <inheritdoc/>
    protected override StringBuilder Build(StringBuilder sb) => base.Build(sb.SetTimeout(PluginId, Timeout));
}

/// <summary>Writes the options that are set. The others keep their values from HOCON.</summary>
file static class HoconLines
{
    public static StringBuilder Set(this StringBuilder hocon, string key, string? value) =>
        value is null ? hocon : hocon.Append(key).Append(" = ").AppendLine(value);

    public static StringBuilder Set(this StringBuilder hocon, string key, TimeSpan? value) =>
        hocon.Set(key, value?.TotalMilliseconds.ToString("0.#### 'ms'", CultureInfo.InvariantCulture));

    // Akka's limit is longer, so that the plugin's own message says what happened.
    public static StringBuilder SetTimeout(this StringBuilder hocon, string plugin, TimeSpan? timeout) => timeout <= TimeSpan.Zero
        ? throw new ConfigurationException($"{plugin}.timeout must be above 0")
        : hocon.Set("timeout", timeout).Set("circuit-breaker.call-timeout", timeout + TimeSpan.FromSeconds(10));
}
