namespace Actors.Cluster.Tests.Soak;

/// <summary>Causes faults, and remembers them. The seed alone decides their kinds, machines and lengths.</summary>
internal sealed class Faults(Deployment machines, int seed)
{
    public const string BallastPath = "/v1/groups/default/keys/ballast";
    public const int BallastBytes = 60_000;

    private static readonly int[] ClockErrors = [30, 3_600, 3 * 86_400, 400 * 86_400];
    private static readonly int[] Lengths = [2, 4, 8, 15, 35];
    private static readonly Report Report = new("faults");

    private readonly Random _random = new(seed);
    private readonly List<Fault> _history = [];

    public IReadOnlyList<Fault> History => _history;

    public Fault Note(FaultKind kind, params Machine[] hit)
    {
        _history.Add(new Fault(kind, hit));
        Report.WriteLine($"{_history[^1]}");
        return _history[^1];
    }

    /// <summary>Causes one to three faults of different kinds at a time, and ends them. Only a wrong clock stays, until the next fault of that kind.</summary>
    public async Task RoundAsync(CancellationToken cancel)
    {
        var round = new List<Fault>();
        var kinds = Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.Start);
        foreach (var kind in kinds.OrderBy(_ => _random.Next()).Take(_random.Next(1, 4)).Order())
        {
            round.Add(Note(kind, Choose(kind)));
            await BeginAsync(round[^1]);
        }

        await Task.Delay(TimeSpan.FromSeconds(Lengths[_random.Next(Lengths.Length)]), cancel);
        foreach (var machine in Hit(FaultKind.Cut))
            machines.Network.Heal(machine.Number);
        foreach (var machine in Hit(FaultKind.Pause))
            machine.Send(Signal.Continue);
        foreach (var machine in Hit(FaultKind.FullDisk))
        {
            machine.Disk.Free();
            await machine.StopAsync();
        }

        foreach (var machine in Hit(FaultKind.FullDisk).Union(Hit(FaultKind.Kill)))
            machine.Restart();

        Machine[] Hit(FaultKind kind) => round.Find(fault => fault.Kind == kind)?.Machines ?? [];
    }

    public Task CorrectClocksAsync() => Task.WhenAll(machines.Installed.Select(machine => SetClockAsync(machine, 0)));

    public override string ToString() => string.Join(", ", _history.CountBy(fault => fault.Kind).OrderBy(kind => kind.Key).Select(kind => $"{kind.Value} {kind.Key}"));

    /// <summary>One machine, two machines, or a region.</summary>
    private Machine[] Choose(FaultKind kind)
    {
        var region = Deployment.Regions[_random.Next(Deployment.Regions.Length)];
        return kind != FaultKind.FullDisk && _random.Next(5) == 0
            ? [.. machines.Installed.Where(machine => region.Contains(machine.Name))]
            : [.. machines.Installed.OrderBy(_ => _random.Next()).Take(_random.Next(1, 3))];
    }

    private async Task BeginAsync(Fault fault)
    {
        switch (fault.Kind)
        {
            case FaultKind.WrongClock:
                await Task.WhenAll(machines.Installed.Select(machine => SetClockAsync(machine, fault.Machines.Contains(machine) ? ClockError() : 0)));
                break;
            case FaultKind.FullDisk:
                await Task.WhenAll(fault.Machines.Select(FillAsync));
                break;
            case FaultKind.Cut:
                machines.Network.CutOff(fault.Machines.Select(machine => machine.Number));
                break;
            case FaultKind.Pause:
                Array.ForEach(fault.Machines, machine => machine.Send(Signal.Stop));
                break;
            case FaultKind.Kill:
                Array.ForEach(fault.Machines, machine => machine.Kill());
                break;
        }
    }

    private int ClockError() => ClockErrors[_random.Next(ClockErrors.Length)] * (_random.Next(2) == 0 ? 1 : -1);

    private static async Task SetClockAsync(Machine machine, int secondsAhead)
    {
        machine.Clock.Set(secondsAhead);
        await Patiently.UntilAsync($"{machine} shows its new time", async () => !machine.IsRunning
            || ((await machine.Http.SendAsync(HttpMethod.Get, "/healthz/live")).Date - DateTimeOffset.UtcNow.AddSeconds(secondsAhead))?.Duration().TotalSeconds < 5);
        if (secondsAhead != 0)
            Report.WriteLine($"the clock of {machine} is off by {secondsAhead} s");
    }

    /// <summary>A store has reserved space for its log, which the light load would not use up. So large writes follow, for at most 30 s. An edge holds no replica that they would reach.</summary>
    private async Task FillAsync(Machine machine)
    {
        var (before, ballast, end) = (machine.Log.Length, new string('x', BallastBytes), Task.Delay(30_000));
        machine.Disk.Fill();
        while (!HasNoticed() && !end.IsCompleted)
        {
            var writes = Enumerable.Range(0, machines.Edges.Contains(machine) ? 0 : 16).Select(_ => machine.Http.SendAsync(HttpMethod.Put, BallastPath, ballast));
            await Task.WhenAll([.. writes, Task.Delay(100)]);
        }

        Report.WriteLine($"{machine} has {(HasNoticed() ? "" : "not ")}logged its full disk");

        bool HasNoticed() => machine.Log.AsSpan(before).Contains("No space left", StringComparison.Ordinal)
            || machine.Log.AsSpan(before).Contains("actors.disk-reserve", StringComparison.Ordinal);
    }
}
