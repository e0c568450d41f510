namespace Actors.Benchmarks.Ageing;

/// <summary>The work of three nodes for each operation of one turnover, and the sizes before it.</summary>
internal sealed record Turnover(double CpuMicros, double Tombstones, double Allocated, Sizes Sizes)
{
    public static Turnover Between(Usage before, Usage after, double operations) => new(
        (after.CpuMicros - before.CpuMicros) / operations, (after.Tombstones - before.Tombstones) / operations,
        (after.Allocated - before.Allocated) / operations, before.Sizes);
}

/// <summary>A size in bytes, in the middle of a run and at its end.</summary>
internal sealed record Trend(long Middle, long End)
{
    public bool Grows(double factor, long slack) => End > (factor * Middle) + slack;

    public string In(double unit) => $"{Middle / unit:0.#}, {End / unit:0.#}";
}

/// <summary>The measurements of one subject, and the goals for them.</summary>
/// <param name="YoungMicros">The processor time for an operation before the first expiry, or during the first deletions.</param>
internal sealed record AgeingResult(string Subject, int Live, double YoungMicros, IReadOnlyList<Turnover> Turnovers, Trend State)
{
    public const long MiB = 1 << 20;

    /// <summary>They take about 15 µs.</summary>
    private const int MostTombstones = 100;

    /// <summary>Four segments. The log takes its space in such large steps that a short run shows no trend.</summary>
    private const long MostLogBytes = 64 * MiB;

    /// <summary>What went wrong in the backup, the restore, the transfer or the split.</summary>
    public string? Failure { get; init; }

    public double CpuMicros => Statistics.Median(LastFifth.Select(turnover => turnover.CpuMicros));

    public double CpuRatio => CpuMicros / YoungMicros;

    public double Tombstones => SecondHalf.Average(turnover => turnover.Tombstones);

    public double AllocationRatio => Statistics.Median(LastFifth.Select(turnover => turnover.Allocated))
        / Statistics.Median(Turnovers.Take(Turnovers.Count / 5).Select(turnover => turnover.Allocated));

    public Trend Heap => Least(sizes => sizes.Heap);

    public Trend Resident => Least(sizes => sizes.Resident);

    public Trend Tables => new(FirstHalf.Max(turnover => turnover.Sizes.Tables), SecondHalf.Max(turnover => turnover.Sizes.Tables));

    public long Log => Turnovers.Max(turnover => turnover.Sizes.Log);

    private IEnumerable<Turnover> FirstHalf => Turnovers.Take(Turnovers.Count / 2);

    private IEnumerable<Turnover> SecondHalf => Turnovers.Skip(Turnovers.Count / 2);

    private IEnumerable<Turnover> LastFifth => Turnovers.TakeLast(Turnovers.Count / 5);

    public IEnumerable<string> MissedGoals()
    {
        if (CpuRatio > 2)
            yield return $"an operation takes {CpuRatio:f2} times the processor time";
        if (Tombstones > MostTombstones)
            yield return $"an operation walks over {Tombstones:n0} tombstones";
        if (AllocationRatio > 1.5)
            yield return $"an operation allocates {AllocationRatio:f2} times the memory";
        if (State.Grows(1.5, MiB / 8))
            yield return "the state keeps growing";
        if (Heap.Grows(1, 4 * MiB))        // it also rises and falls by 3 MiB at a constant load
            yield return "the heap keeps growing";
        if (Resident.Grows(1, 32 * MiB))
            yield return "the resident memory keeps growing";
        if (Tables.Grows(1.25, 8 * MiB))
            yield return "the files of RocksDB keep growing";
        if (Log > MostLogBytes)
            yield return $"the write-ahead log takes {Log / MiB} MiB";
        if (Failure is not null)
            yield return Failure;
    }

    // A node holds a whole segment of its log in memory now and then. So the least value of a half's last turnovers counts.
    private Trend Least(Func<Sizes, long> size)
    {
        return new(LeastIn(FirstHalf), LeastIn(SecondHalf));

        long LeastIn(IEnumerable<Turnover> half) =>
            half.Select(turnover => turnover.Sizes).Where(sizes => sizes.Heap > 0).TakeLast(4).Min(size);
    }
}
