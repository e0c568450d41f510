using Actors.Hosting;
using Actors.Hosting.Monitoring;
using Actors.Persistence.Import;
using Actors.Replication.Operations;
using Akka.Actor;
using Akka.Persistence.Query;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit.Abstractions;

namespace Actors.Application.Tests;

/// <summary>An operator takes the steps of an import in any order, and follows each advice. The actors always get their history.</summary>
public sealed class ImportOperatorTests(ITestOutputHelper output) : SqlNode
{
    private const string DiscardAdvice = "run 'actors journal discard-import'";

    private static readonly string[] Ids = ["ann", "bob"];
    private static readonly SqlImportOptions Follow = new();
    private static readonly SqlImportOptions Switch = new() { Switch = true };

    /// <summary>The confirmed events, without those that the database itself has lost.</summary>
    private readonly List<(string Id, string Text)> _history = [];
    private Stage _stage;
    private SqlImportOptions? _deployed;
    private int _writes;
    private int _eventsInJournal;
    private long _lastOffset;

    private enum Step
    {
        /// <summary>After the switch, this is a rollback of the deployment.</summary>
        Import,
        Kill,
        Switch,
        GoBack,
        Discard,
        LoseCommits,
    }

    /// <summary>What the journal has stored. It has the history when it has switched, and SQL has it in all other stages.</summary>
    private enum Stage
    {
        Empty,
        Importing,
        Switched,
        Exported,
    }

    [Fact, Gate]
    public Task Lost_commits_a_rollback_and_a_second_import_keep_the_history() =>
        RunAsync([Step.Import, Step.LoseCommits, Step.Switch, Step.Import, Step.GoBack, Step.Import]);

    [LongTheory]
    [Seeds(12)]
    public Task Each_step_gives_the_history_or_a_refusal_with_the_way_out(int seed) =>
        RunAsync(new Random(seed).GetItems(Enum.GetValues<Step>(), 14));

    private async Task RunAsync(Step[] steps)
    {
        await FillAsync("first", 1);
        _history.Add(("first", "first 1"));
        await RecoverAndWriteAsync();
        foreach (var step in steps.Append(Step.Switch))
        {
            output.WriteLine($"{_stage}: {step}");
            await (step switch
            {
                Step.Import => ImportAsync(),
                Step.Kill => KillAsync(),
                Step.Switch => SwitchAsync(),
                Step.GoBack => GoBackAsync(),
                Step.Discard => TryDiscardAsync(),
                _ => LoseCommitsAsync(),
            });
            await RecoverAndWriteAsync();
        }
    }

    private async Task RecoverAndWriteAsync()
    {
        foreach (var id in Ids)
        {
            var (events, _) = await Client(Sql).ReplayAsync(id, 1, long.MaxValue, long.MaxValue);
            Assert.Equal(_history.Where(each => each.Id == id).Select(each => each.Text), events.Select(each => $"{each.Payload}"));
            _writes++;
            await WriteAsync(Sql, id, events.Count + 1, 1, $"write {_writes} as");
            _history.Add((id, $"write {_writes} as {events.Count + 1}"));
        }

        if (_stage is not Stage.Switched)
            return;
        var offsets = (await AllAsync(Queries.CurrentAllEvents(Offset.NoOffset()))).Select(each => ((Sequence)each.Offset).Value).ToList();
        Assert.Equal(_history.Count, offsets.Count);
        Assert.True(offsets[^Ids.Length] > _lastOffset, "an offset was used again");
        _lastOffset = offsets[^1];
        _eventsInJournal = _history.Count;
    }

    private Task DeployAsync(SqlImportOptions? import)
    {
        _deployed = import;
        return StartAsync(import);
    }

    private async Task ImportAsync()
    {
        await DeployAsync(Follow);
        if (_stage is Stage.Empty or Stage.Importing)
        {
            await BeginAsync();
            return;
        }

        var recovery = Client(Sql).ReplayAsync(Ids[0], 1, 1, 1);
        await ReachAsync(ImportStates.Refused);
        var health = await ReadinessAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains($"start with Switch = true, or {DiscardAdvice} if you have gone back to SQL", health.Description);
        Assert.False(recovery.IsCompleted, "an actor has read SQL after the switch");
        await (_stage is Stage.Switched ? DeployAsync(Switch) : TryDiscardAsync());
    }

    private Task BeginAsync()
    {
        _stage = Stage.Importing;
        return Eventually.TrueAsync("the import has begun", async () => (await StoredAsync()).Phase is ImportPhase.Importing);
    }

    private async Task KillAsync()
    {
        ((ExtendedActorSystem)Sys).Abort();
        await Sys.WhenTerminated;
        await DeployAsync(_deployed);
    }

    private async Task SwitchAsync()
    {
        await DeployAsync(Switch);
        if (_stage is Stage.Exported)
        {
            // This looks like a forgotten writer, so it is only an alarm.
            await ShowAsync("If you have gone back to SQL, start without Switch = true");
            await ImportAsync();
            await DeployAsync(Switch);
        }

        _stage = Stage.Switched;
    }

    private async Task GoBackAsync()
    {
        await DeployAsync(import: null);
        if (_stage is Stage.Importing)
        {
            await Eventually.TrueAsync("the import shows", () => HostParts.Of(Sys).Imports.Report().Imports.Count > 0);
            Assert.Contains(DiscardAdvice, Report.Trouble);
        }

        if (_stage is not Stage.Switched)
            return;
        await JournalCopy.CopyAsync(Sys, Queries.CurrentPersistenceIds(), from: JournalPlugins.Replicated, to: Sql);
        _stage = Stage.Exported;
    }

    private async Task TryDiscardAsync()
    {
        if (_stage is Stage.Empty)
        {
            await RequireRefusalAsync(events: null, "there is nothing to discard");
            return;
        }

        if (_stage is Stage.Switched)
        {
            await RequireRefusalAsync(_eventsInJournal, "first start all processes with WithSqlPersistence");
            await GoBackAsync();
        }

        if (_stage is Stage.Exported)
        {
            await RequireRefusalAsync(events: null, $"confirm with --events {_eventsInJournal}");
            await RequireRefusalAsync(_eventsInJournal - 1, $"confirm with --events {_eventsInJournal}");
        }

        await DiscardAsync(_stage is Stage.Exported ? _eventsInJournal : null);
        _stage = Stage.Empty;
        if (_deployed is not null)
            await BeginAsync();

        async Task RequireRefusalAsync(long? events, string advice) =>
            Assert.Contains(advice, (await Assert.ThrowsAsync<OperationFailedException>(() => DiscardAsync(events))).Message);
    }

    /// <summary>The next writes get the numbers and the offsets of the lost ones, which a running import has compared already.</summary>
    private async Task LoseCommitsAsync()
    {
        var end = (long)(await Database.ExecuteAsync("SELECT MAX(ordering) FROM journal"))!;
        if (_deployed == Follow)
            await Eventually.TrueAsync("all is compared", async () => (await StoredAsync()).Compared >= end);
        var kept = Math.Max(1, end - Ids.Length);
        await Database.ExecuteAsync($"DELETE FROM journal WHERE ordering > {kept}; UPDATE sqlite_sequence SET seq = {kept}");
        if (_stage is not Stage.Switched)
            _history.RemoveRange(_history.Count - Ids.Length, Ids.Length);
    }

    private async Task<ImportState> StoredAsync() => await (await TargetAsync()).StateAsync();
}
