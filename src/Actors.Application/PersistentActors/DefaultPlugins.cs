using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Akka.Event;
using Akka.Hosting;

namespace Actors.Persistence;

/// <summary>Chooses the journal and the snapshot store of the actors that name none, and reports them at the start.</summary>
/// <remarks>An application's HOCON often falls back on Akka's defaults. The plugins that those name are not its choice.</remarks>
internal sealed class DefaultPlugins
{
    private const string Journal = "akka.persistence.journal.plugin";
    private const string SnapshotStore = "akka.persistence.snapshot-store.plugin";
    private const string InMemoryJournal = "akka.persistence.journal.inmem";
    private const string LocalStore = "akka.persistence.snapshot-store.local";
    private const string LocalFolder = $"{LocalStore}.dir";

    private static readonly Config AkkaDefaults = Akka.Persistence.Persistence.DefaultConfig();
    private static readonly string AkkaDefaultsText = AkkaDefaults.ToString();

    private readonly IHoconElement? _chosenJournal;     // null unless this class has set the plugin
    private readonly IHoconElement? _chosenStore;
    private readonly bool _hadDefaultJournal;

    public DefaultPlugins(AkkaConfigurationBuilder builder)
    {
        var config = builder.Configuration.GetOrElse(Config.Empty);
        _hadDefaultJournal = IsAkkaDefault(config, Journal);
        _chosenJournal = Choose(Journal, JournalPlugins.Replicated.Journal);
        var staysLocal = IsAkkaDefault(config, SnapshotStore) && FolderWithSnapshots(config) is not null;
        _chosenStore = staysLocal ? null : Choose(SnapshotStore, JournalPlugins.Replicated.SnapshotStore);

        IHoconElement? Choose(string key, string replicated)
        {
            if (config.HasPath(key) && !IsAkkaDefault(config, key))
                return null;
            var behindDefaults = PartsThatSet(config, key).FirstOrDefault(part => !AreAkkaDefaults(part))?.GetString(key);
            var choice = ConfigurationFactory.ParseString($"{key} = {JsonSerializer.Serialize(behindDefaults ?? replicated)}");
            builder.AddHocon(choice, HoconAddMode.Prepend);
            return ElementOf(choice, key);
        }
    }

    /// <summary>The snapshot store may have been used with Akka's journal in memory, whose events are gone.</summary>
    public bool MayHaveOrphanedSnapshots(Config config)
    {
        var hasSwitchedJournal = _hadDefaultJournal && ReferenceEquals(ElementOf(config, Journal), _chosenJournal);
        return config.GetString(SnapshotStore) == LocalStore || (hasSwitchedJournal && !HasChosenStore(config));
    }

    /// <summary>Null unless the local store has snapshots, and the actors use the replicated one.</summary>
    public static string? FolderOfIgnoredSnapshots(Config config) =>
        config.GetString(SnapshotStore) == JournalPlugins.Replicated.SnapshotStore ? FolderWithSnapshots(config) : null;

    public void Log(ActorSystem system)
    {
        var config = system.Settings.Config;
        var log = Logging.GetLogger(system, typeof(DefaultPlugins));
        var journal = config.GetString(Journal);
        log.Info("persistent actors use the journal {0} and the snapshot store {1}", journal, config.GetString(SnapshotStore));
        if (journal == InMemoryJournal)
            log.Warning("{0} = {1} loses all events at a restart: remove this setting to use the replicated journal", Journal, journal);
        if (CheckSnapshotStore(config) is { } warning)
            log.Warning("{0}", warning);
    }

    private bool HasChosenStore(Config config) => ReferenceEquals(ElementOf(config, SnapshotStore), _chosenStore);

    /// <returns>A warning, or null.</returns>
    private string? CheckSnapshotStore(Config config)
    {
        if (FolderWithSnapshots(config) is not { } folder)
            return null;
        if (IsAkkaDefault(config, SnapshotStore))
        {
            return $"{SnapshotStore} stays {LocalStore}, because {folder} has snapshots. They are not replicated: "
                + $"import them with JournalCopy, and set it to {JournalPlugins.Replicated.SnapshotStore}";
        }

        if (!HasChosenStore(config))
            return null;

        // With these settings, earlier starts have used the replicated store too. It may have newer snapshots.
        return $"{folder} has snapshots that the replicated snapshot store does not read: "
            + $"import them with JournalCopy and remove them, or set {SnapshotStore} = {LocalStore}";
    }

    /// <summary>The folder of Akka's local snapshot store. Null if it is known to have no snapshots.</summary>
    private static string? FolderWithSnapshots(Config config)
    {
        if (config.GetString(LocalFolder, AkkaDefaults.GetString(LocalFolder)) is not { Length: > 0 } name)
            return null;
        var folder = Path.GetFullPath(name);
        try
        {
            return Directory.EnumerateFiles(folder, "snapshot-*").Any() ? folder : null;
        }
        catch (DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return File.Exists(folder) ? null : folder;
        }
    }

    private static bool IsAkkaDefault(Config config, string key) =>
        PartsThatSet(config, key).FirstOrDefault() is { } winner && AreAkkaDefaults(winner);

    /// <summary>The text of a part leaves out its fallbacks.</summary>
    private static bool AreAkkaDefaults(Config part) => part.ToString() == AkkaDefaultsText;

    /// <summary>A part also shows the values of its fallbacks. So a value is written in the last part that has the same object.</summary>
    private static IEnumerable<Config> PartsThatSet(Config config, string key) => PluginSettings.Parts(config)
        .Where(part => part.HasPath(key))
        .GroupBy(part => (object?)ElementOf(part, key), ReferenceEqualityComparer.Instance)
        .Select(parts => parts.Last());

    private static IHoconElement? ElementOf(Config config, string key) => config.GetValue(key)?.Values.FirstOrDefault();
}
