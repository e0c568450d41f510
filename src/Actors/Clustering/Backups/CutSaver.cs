using Actors.Backups;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Replication.StateTransfer;
using Actors.Timing;

namespace Actors.Clustering;

/// <summary>Makes one cut, and writes its chunks. The replicas keep their frozen states until this is disposed.</summary>
internal sealed class CutSaver(IGroupHost self, ClusterMetadata metadata, NodeParts parts, Jobs jobs) : IDisposable
{
    /// <summary>A slow target saves up no more time for a later burst.</summary>
    private static readonly TimeSpan LongestBurst = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan LongestClockStep = TimeSpan.FromSeconds(1);

    private readonly BackupClients _clients = new(metadata.Local, parts);
    private readonly Jobs _keeping = jobs.Part();
    private CutReader? _reader;
    private BackupOptions _options = null!;
    private TimeSpan _dueAt;

    /// <summary>Its time is that of most nodes.</summary>
    public Cut Cut { get; private set; } = null!;

    public List<string> Warnings { get; } = [];

    /// <inheritdoc cref="SavePlan.LacksNotes"/>
    public bool LacksNotes { get; private set; }

    private CancellationToken Stop => jobs.Stopping;

    /// <inheritdoc cref="Cutter.RequireNotesAsync"/>
    public Task RequireNotesAsync() => CutterOf(new CutOrder(new(), [], null)).RequireNotesAsync(Stop);

    /// <param name="earlierPoints">The cut is dated after these times.</param>
    public async Task CutAsync(CutOrder order, params DateTimeOffset[] earlierPoints)
    {
        var start = self.Time.GetTimestamp();
        var (median, skew) = await ClusterClock.ReadAsync(self, Stop).ConfigureAwait(false);
        var cut = await CutterOf(order).CutAsync(Stop).ConfigureAwait(false);

        // After a jump, the skew does not fit the time of the cut. A date far ahead would expire all other backups.
        var time = cut.Time - skew;
        if (time < median - LongestClockStep || time > median + self.Time.GetElapsedTime(start) + LongestClockStep)
            throw new OperationFailedException(Outcome.Unavailable, $"the clock of {self.Id} has jumped during the cut: back up again");
        if (skew.Duration() > ClusterClock.Tolerance)
            Warnings.Add($"the clock of {self.Id} says {cut.Time:u}, and the other nodes say {time:u}: correct it");
        Warnings.AddRange(cut.Retired.Select(name => $"'{name}' is not saved, because the program lacks it: see 'actors status'"));
        Warnings.AddRange(cut.Layout.Unfinished.Select(copy => $"{copy} is not saved, because its restore is not complete"));
        (Cut, _options) = (cut with { Time = ClusterClock.DateOf(time, earlierPoints) }, order.Options);
        _reader = new CutReader(self, _clients, Cut, Stop);
        _keeping.Repeat("keep the frozen states", FrozenStates.Patience / 6, _ => _reader.TellAsync(FrozenRequest.Keep));
    }

    /// <summary>The manifest of the cut, without its parts.</summary>
    /// <param name="serial">The end of its id.</param>
    public Manifest Begin(BackupRepository repository, string serial, long generation)
    {
        var root = Cut.Layout.Root;
        var earlierIncrements = BackupSerial.IsOfIncrement(serial) ? 0 : BackupLedger.In(root, BackupLedger.IncrementsKey).Count;
        var id = $"{Manifest.IdOf(Cut.Time, (int)(Cut.Id & 0xffff))}{PointOrder.DigitsFor(earlierIncrements)}-{serial}";
        return new Manifest(id, repository.Owner!.ClusterId, Cut.Time, generation, repository.Cipher.KeyId)
        {
            ClusterName = parts.Disk?.Cluster ?? "",
            Parent = ParentRecord.In(root),
            Contracts = ContractRows.In(root) is [_, ..] contracts ? contracts : null,
            Selection = _options.Selection,
            LeftOut = [.. Cut.LeftOut],
            Retired = Cut.Retired.Any() ? [.. Cut.Retired] : null,
            Cut = Cut.IsNoted ? Cut.Id : null,
        };
    }

    /// <summary>Returns the manifest, which is not written yet.</summary>
    /// <param name="parent">Null for a full backup.</param>
    public async Task<Manifest> SaveAsync(BackupRepository repository, Manifest begun, Manifest? parent, StepMeter meter)
    {
        var (writer, cipher) = (new ChunkWriter(repository, begun, Stop), repository.Cipher);
        foreach (var set in Cut.Layout.Sets.Where(set => set.Owners.Any(Cut.Marks.ContainsKey)))
        {
            var (part, plan) = (SavedDefinitions.PartOf(self, Cut, set, cipher), new SavePlan(Cut, set));
            var earlier = parent?.PartLike(part);
            if (earlier is null)
                plan.AddAll();
            else
                await plan.AddChangesAsync(_reader!, parent!.Cut!.Value, earlier, cipher).ConfigureAwait(false);
            foreach (var (group, range, changes) in plan.Stretches)
                await _reader!.ReadAsync(group, range, changes, AddAsync).ConfigureAwait(false);
            LacksNotes |= plan.LacksNotes;
            var replaced = parent is not null && plan.Replaced is [_, ..] ranges ? SavedBoundaries.Seal(ranges, cipher) : null;
            await writer.EndPartAsync(part with { Replaced = replaced, HadKeys = earlier?.HasKeys ?? false }).ConfigureAwait(false);
        }

        return await writer.EndAsync().ConfigureAwait(false);

        async Task AddAsync(StatePiece[] pieces)
        {
            var bytes = await writer.AddAsync(pieces).ConfigureAwait(false);
            meter.Add(bytes);
            await PaceAsync(bytes, _options.BytesPerSecond ?? parts.Backups.BytesPerSecond).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _keeping.Stop();
        self.Jobs.Start("drop the frozen states", async _ =>
        {
            await (_reader?.TellAsync(FrozenRequest.Drop) ?? Task.CompletedTask).ConfigureAwait(false);
            _clients.End();
        });
    }

    private Cutter CutterOf(CutOrder order) => new(self, metadata, _clients, order, parts.Random);

    private Task PaceAsync(long bytes, long perSecond)
    {
        if (perSecond == 0)
            return Task.CompletedTask;
        var now = self.Time.GetElapsedTime(0);
        _dueAt = (_dueAt > now - LongestBurst ? _dueAt : now - LongestBurst) + TimeSpan.FromSeconds((double)bytes / perSecond);
        return _dueAt - now > LongestBurst / 10 ? self.Time.PauseAsync(_dueAt - now, Stop) : Task.CompletedTask;
    }
}
