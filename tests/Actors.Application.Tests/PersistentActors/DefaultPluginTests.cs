using System.Collections.Concurrent;
using Actors.Hosting;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Hosting;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Actors.Application.Tests;

/// <summary>Applications whose HOCON falls back on Akka's defaults for persistence.</summary>
public sealed class DefaultPluginTests : IDisposable
{
    private const string Journal = "akka.persistence.journal";
    private const string Store = "akka.persistence.snapshot-store";

    private static readonly Config AkkaDefaults = Akka.Persistence.Persistence.DefaultConfig();

    private readonly string _folder = Directory.CreateTempSubdirectory("actors-plugins-").FullName;
    private readonly ConcurrentQueue<string> _log = [];

    private string Snapshots => Path.Combine(_folder, "snapshots");

    private Config Own => $"{Store}.local.dir = \"{Snapshots.Escaped()}\"";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", "", "replicated", "replicated")]
    [InlineData($"{Journal}.plugin = {Journal}.inmem", "", "inmem", "replicated")]
    [InlineData($"{Store}.plugin = {Store}.local", "", "replicated", "local")]
    [InlineData($"{Journal}.plugin = {Journal}.sql", $"{Journal}.plugin = {Journal}.other", "sql", "replicated")]
    [InlineData("", $"{Journal}.plugin = {Journal}.sql, {Store}.plugin = {Store}.sql", "sql", "sql")]
    public void Only_the_application_s_own_choice_wins(string beforeDefaults, string behindDefaults, string journal, string store)
    {
        var hocon = Own.WithFallback($"a = 1\n{beforeDefaults}").WithFallback(AkkaDefaults).WithFallback($"b = 1\n{behindDefaults}");
        foreach (var mode in new[] { HoconAddMode.Prepend, HoconAddMode.Append })
            Assert.Equal(new($"{Journal}.{journal}", $"{Store}.{store}"), PluginsOf(akka => akka.AddHocon(hocon, mode)));
    }

    [Fact]
    public void Plugins_in_memory_can_still_be_chosen_by_their_calls() => Assert.Equal(
        new($"{Journal}.inmem", $"{Store}.inmem"), PluginsOf(akka => FallBack(akka).WithInMemoryJournal().WithInMemorySnapshotStore()));

    [Theory]
    [InlineData("notes.txt", "replicated")]
    [InlineData("snapshot-cart-1-1", "local")]
    public void The_local_store_stays_only_if_it_has_snapshots(string file, string store)
    {
        AddFile(file);
        Assert.Equal(new($"{Journal}.replicated", $"{Store}.{store}"), PluginsOf(FallBack));
    }

    [Fact]
    public async Task Events_survive_a_restart_and_the_log_names_the_plugins()
    {
        await RunAsync(FallBack, system => TellAsync(system, "cart", "tea", "milk"));
        await RunAsync(FallBack, async system =>
        {
            Assert.Equal("tea milk rice", await TellAsync(system, "cart", "rice"));
            Assert.False(HostParts.Of(system).Plan.Find<JournalFeature>()!.Plugins.MayHaveOrphanedSnapshots(system.Settings.Config));
            await LoggedAsync($"Information: persistent actors use the journal {Journal}.replicated and the snapshot store {Store}.rep");
        });
    }

    [Fact, Gate]
    public async Task Actors_continue_from_local_snapshots_that_have_outlived_a_journal_in_memory_and_these_can_be_imported()
    {
        await RunAsync(akka => FallBack(akka).WithInMemoryJournal().AddHocon($"{Store}.plugin = {Store}.local", HoconAddMode.Prepend),
            async system =>
            {
                await TellAsync(system, "busy", "tea", "milk", Notes.Save);
                await TellAsync(system, "idle", "salt", Notes.Save);
                await LoggedAsync($"Warning: {Journal}.plugin = {Journal}.inmem loses all events");
            });
        await RunAsync(FallBack, async system =>
        {
            Assert.Equal("tea milk rice", await TellAsync(system, "busy", "rice"));
            await LoggedAsync($"Warning: {Store}.plugin stays {Store}.local, because {Snapshots} has snapshots");
            var local = JournalPlugins.Replicated with { SnapshotStore = $"{Store}.local" };
            var afterGap = new PluginClient(system, local, CancellationToken.None).WriteAsync([new Persistent("x", 9, "busy")], after: 8);
            await Assert.ThrowsAsync<InvalidOperationException>(() => afterGap);
            var ids = Source.From(["busy", "idle"]);
            Assert.Equal(new(2, 0, 2), await JournalCopy.CopyAsync(system, ids, local, JournalPlugins.Replicated));
            Assert.Equal(new(2, 0, 0), await JournalCopy.CopyAsync(system, ids, local, JournalPlugins.Replicated));
        });
        Directory.Delete(Snapshots, recursive: true);
        await RunAsync(FallBack, async system =>
        {
            Assert.Equal("tea milk rice oil", await TellAsync(system, "busy", "oil"));
            Assert.Equal("salt oil", await TellAsync(system, "idle", "oil"));
        });
    }

    [Fact, Gate]
    public async Task Actors_continue_from_a_chosen_snapshot_store_when_the_journal_in_memory_is_replaced()
    {
        await RunAsync(akka => Configure(akka).WithInMemoryJournal(), system => TellAsync(system, "cart", "tea", Notes.Save));
        await RunAsync(Configure, async system => Assert.Equal("tea rice", await TellAsync(system, "cart", "rice")));

        AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka) => FallBack(akka).WithSnapshot(new ReplicatedSnapshotOptions());
    }

    [Fact, Gate]
    public async Task Without_the_fallback_the_replicated_store_stays_and_local_snapshots_get_a_warning()
    {
        AddFile("snapshot-cart-1-1");
        await RunAsync(akka => akka.AddHocon(Own, HoconAddMode.Prepend), system =>
        {
            Assert.Equal($"{Store}.replicated", system.Settings.Config.GetString($"{Store}.plugin"));
            return LoggedAsync($"Warning: {Snapshots} has snapshots that the replicated snapshot store does not read");
        });
    }

    [Fact, Gate]
    public async Task An_actor_with_deleted_events_does_not_recover_until_its_local_snapshot_is_imported()
    {
        var local = JournalPlugins.Replicated with { SnapshotStore = $"{Store}.local" };
        await RunAsync(akka => Ignoring(akka).AddHocon($"{Store}.plugin = {Store}.local", HoconAddMode.Prepend), async system =>
        {
            await TellAsync(system, "cut", "tea", Notes.Save, "milk");
            await TellAsync(system, "whole", "salt");
            await (await HostParts.Of(system).Journals.DataOf(local.Journal).WriterAsync("cut")).DeleteAsync("cut", 1);
        });

        await RunAsync(Ignoring, async system =>
        {
            Assert.Equal("salt oil", await TellAsync(system, "whole", "oil"));
            var recovery = new PluginClient(system, local, CancellationToken.None).ReplayAsync("cut", 1, long.MaxValue, long.MaxValue);
            Assert.Contains("'cut' has deleted events and no replicated snapshot", $"{await Record.ExceptionAsync(() => recovery)}");
            await JournalCopy.CopyAsync(system, Source.From(["cut"]), local, JournalPlugins.Replicated);
            Assert.Equal("tea milk oil", await TellAsync(system, "cut", "oil"));
        });

        AkkaConfigurationBuilder Ignoring(AkkaConfigurationBuilder akka) => akka.AddHocon(Own, HoconAddMode.Prepend);
    }

    private static JournalPlugins PluginsOf(Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder> before)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "test").AddHocon("c = 1", HoconAddMode.Append);
        var config = before(builder).WithJournalPart().Configuration.Value;
        return new(config.GetString($"{Journal}.plugin"), config.GetString($"{Store}.plugin"));
    }

    private static async Task<string> TellAsync(ActorSystem system, string id, params string[] words)
    {
        var (actor, state) = (system.ActorOf(Props.Create<Notes>(id)), "");
        foreach (var word in words)
            state = await actor.Ask<string>(word, TimeSpan.FromSeconds(60));
        return state;
    }

    private AkkaConfigurationBuilder FallBack(AkkaConfigurationBuilder akka) =>
        akka.AddHocon(Own.WithFallback(AkkaDefaults), HoconAddMode.Prepend);

    private void AddFile(string name) => File.WriteAllText(Path.Combine(Directory.CreateDirectory(Snapshots).FullName, name), "");

    private Task LoggedAsync(string start) =>
        Eventually.TrueAsync(start, () => _log.Any(line => line.StartsWith(start, StringComparison.Ordinal)));

    private async Task RunAsync(Func<AkkaConfigurationBuilder, AkkaConfigurationBuilder> configure, Func<ActorSystem, Task> use)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.AddSingleton<ILoggerProvider>(_ => new LogLines(_log));
        builder.Services.AddAkka("shop", (akka, services) => configure(akka.WithHostLogging(services.GetRequiredService<ILoggerFactory>())))
            .AddReplication(builder.Configuration, app =>
                app.KeepAkkasWays().ConfigureNode(options => options.DataDirectory = Path.Combine(_folder, "node")).Dashboard = false);
        using var host = builder.Build();
        try
        {
            await host.StartAsync();
            await use(host.Services.GetRequiredService<ActorSystem>());
        }
        finally
        {
            await host.StopAsync();
        }
    }

    private sealed class LogLines(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<T>(T state) where T : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
            lines.Enqueue($"{logLevel}: {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }

    private sealed class Notes : ReceivePersistentActor
    {
        public const string Save = "save";

        private string _text = "";
        private IActorRef _saver = ActorRefs.Nobody;

        public Notes(string id)
        {
            PersistenceId = id;
            Recover<SnapshotOffer>(offer => _text = (string)offer.Snapshot);
            Recover<string>(word => Add(word));
            Command<SaveSnapshotSuccess>(_ => _saver.Tell(_text));
            Command<string>(word => word == Save, _ =>
            {
                _saver = Sender;
                SaveSnapshot(_text);
            });
            Command<string>(word => Persist(word, _ => Sender.Tell(Add(word))));
        }

        public override string PersistenceId { get; }

        private string Add(string word) => _text = $"{_text} {word}".Trim();
    }
}
