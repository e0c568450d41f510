using Actors.Backups;
using Actors.TestKit;
using Xunit.Abstractions;

namespace Actors.Tests.BackupTests;

/// <summary>An operator takes drawn steps with simulated clusters. A model says which history each restore must give.</summary>
public sealed class RestoreOperatorTests(ITestOutputHelper output)
{
    private const int Steps = 12;

    private readonly List<Site> _sites = [];
    private readonly List<Saved> _saves = [];
    private readonly HashSet<string> _lostBackups = [];
    private TimelineWorld _world = null!;
    private Random _random = null!;
    private Site _running = null!;

    [Theory, Gate, Seeds(12)]
    [InlineData(40)]        // the child of one twin was taken for the successor of both
    public void Each_restore_gives_the_wanted_history_or_a_refusal_with_advice_that_leads_there(int seed)
    {
        using var world = new TimelineWorld(seed);
        _world = world;
        _random = new Random(seed);
        world.Start();
        Begin(history: []);
        Action[] steps =
        [
            Save, BackUp, Replace, Replace, RestoreInNewCluster, RestoreInNewCluster, ResumeAnother, StartEmptySuccessor, StartUnrelated,
            Clone, UseWrongClock, LoseBackup,
        ];

        // Each seed leaves some kinds of steps out, or twins and strangers would excuse nearly every refusal.
        Action[] chosen = [Replace, RestoreInNewCluster, .. steps.Where(_ => _random.Next(2) == 0)];
        foreach (var step in _random.GetItems(chosen, Steps))
        {
            output.WriteLine($"seed {seed}: {step.Method.Name} at site {_sites.IndexOf(_running)}");
            step();
        }
    }

    private void Save()
    {
        var value = $"value {_saves.Count}";
        var point = _world.Save(value);
        Assert.InRange(point.Time, _world.TrueTime.AddSeconds(-5), _world.TrueTime);
        _saves.Add(new Saved(_running, value, point));
        _running.History.Add(_saves[^1]);
        _running.HasSuccessor = false;
    }

    private void BackUp()
    {
        _world.BackUp();
        Save();
    }

    private void ResumeAnother()
    {
        Stop();
        Resume(Any(_sites));
    }

    private void StartEmptySuccessor()
    {
        Stop();
        _world.Start();
        _running.HasRunBesideEmpty = true;
        Resume(_running);
    }

    private void StartUnrelated()
    {
        Stop();
        _world.Start();
        Begin(history: []);
    }

    private void Clone()
    {
        Stop();
        var twin = new Site([.. _running.History]) { Disk = _running.Disk, IsTwin = true, WrongClocks = _running.WrongClocks };
        _running.IsTwin = true;
        Resume(_running);
        Stop();
        _sites.Add(twin);
        Resume(twin);
    }

    private void UseWrongClock()
    {
        _world.SetClock(TimeSpan.FromHours(Any([2, -2, 30])));
        _world.Save("value with a wrong date");
        _world.SetClock(TimeSpan.Zero);
        _running.WrongClocks++;
        Save();
    }

    private void LoseBackup()
    {
        var chain = _running.History[^1].Point.Chain!;
        BackUp();
        if (_running.IsTwin)
            return;     // the other twin would wait minutes for its next full backup
        _lostBackups.Add(chain.Base);
        if (_random.Next(2) == 0)
            _world.CutOff(chain.PointOf(chain.Base).Path);
        else
            _world.Bucket.Files.Remove(chain.PointOf(chain.Base).Path);
    }

    private void Replace()
    {
        var wanted = Any(_saves);
        Restore(wanted, wanted.Point.Time, _world.Replace, meant: [_running], mayMeetEmpty: false);
        Save();
    }

    private void RestoreInNewCluster()
    {
        Stop();
        var wantsNewest = _random.Next(3) == 0;
        var wanted = wantsNewest ? _running.History[^1] : Any(_saves);
        DateTimeOffset? time = wantsNewest ? null : wanted.Point.Time;
        var meant = _sites.FindAll(site => !site.HasSuccessor);
        if (!Restore(wanted, time, _world.RestoreInNewCluster, meant, mayMeetEmpty: _sites.Exists(site => site.HasRunBesideEmpty)))
        {
            Resume(_running);
            return;
        }

        wanted.Site.HasSuccessor = true;
        Begin([.. wanted.Site.History.TakeWhile(saved => saved != wanted), wanted]);
    }

    /// <summary>Restores a time or the newest point, and follows the advice of each refusal. False when the point is lost.</summary>
    /// <param name="meant">The sites that an operator could mean who names none.</param>
    private bool Restore(Saved wanted, DateTimeOffset? time, Func<RestoreOptions, string> restore, List<Site> meant, bool mayMeetEmpty)
    {
        var point = wanted.Point;
        var result = Try(new() { Time = time });
        var held = meant.Select(site => site.History.LastOrDefault(saved => time is null || saved.Point.Time <= time)).Distinct().ToList();
        if (IsValue(result))
        {
            Assert.Equal([result], held.Select(saved => saved?.Value));
            return true;
        }

        var isLost = _lostBackups.Contains(point.Chain!.Base);
        var isPlain = !mayMeetEmpty && _sites.TrueForAll(site => site is { IsTwin: false, WrongClocks: < 2 });
        Assert.False(isPlain && !isLost && held.SequenceEqual([wanted]), $"nothing was in doubt: {result}");
        if (result.Contains("--cluster", StringComparison.Ordinal) && !wanted.Site.IsTwin)
            result = Try(new() { Time = time, Cluster = point.ClusterId });
        if (!IsValue(result))
        {
            Assert.Matches(_lostBackups.Count > 0 ? "--backup|--cluster|another backup|backups check" : "--backup|--cluster", result);
            result = Try(new() { Backup = point.Id });
        }

        Assert.Matches(isLost ? point.Chain.Base : $"^{wanted.Value}$", result);
        return !isLost;

        string Try(RestoreOptions options)
        {
            var answer = restore(options);
            output.WriteLine($"  {wanted.Value} at {time:T} {options.Cluster}{options.Backup}: {answer}");
            return answer;
        }

        static bool IsValue(string answer) => answer is "" || answer.StartsWith("value", StringComparison.Ordinal);
    }

    private void Begin(List<Saved> history)
    {
        _running = new Site(history);
        _sites.Add(_running);
        Save();
    }

    private void Stop() => _running.Disk = _world.Stop();

    private void Resume(Site site)
    {
        _running = site;
        _world.Start(site.Disk);
        Save();
    }

    private T Any<T>(List<T> items) => items[_random.Next(items.Count)];

    private sealed record Saved(Site Site, string Value, Manifest Point);

    /// <summary>A cluster in the model. Twins are two sites with one id.</summary>
    private sealed class Site(List<Saved> history)
    {
        /// <summary>The inherited values, and then its own.</summary>
        public List<Saved> History => history;

        public SortedTable[]? Disk { get; set; }

        /// <summary>True when another site was restored from it, and it has not run since.</summary>
        public bool HasSuccessor { get; set; }

        public bool HasRunBesideEmpty { get; set; }

        public bool IsTwin { get; set; }

        public int WrongClocks { get; set; }
    }
}
