using Actors.Backups;
using Actors.Membership;
using Actors.Replication;
using Actors.Replication.Operations;

namespace Actors.Clustering;

/// <summary>Rows that are read from one group.</summary>
/// <param name="Changes">Null for all rows of the range.</param>
internal sealed record Stretch(GroupId Group, KeyRange Range, WantedChanges? Changes = null);

/// <summary>What a backup or an increment reads of one group or keyspace.</summary>
/// <remarks>
/// Notes have all changes of a group's state, also those of hand-overs and restores. So they serve for each key that the same group owned
/// at both cuts. Every other range is saved whole.
/// </remarks>
internal sealed class SavePlan(Cut cut, DataSet set)
{
    /// <summary>A node answers one request after the other, and each has a time limit.</summary>
    private const int OutlinesAtOnce = 16;

    private readonly List<KeyRange> _replaced = [];

    /// <summary>In the order of their keys.</summary>
    public List<Stretch> Stretches { get; } = [];

    /// <inheritdoc cref="SavedPart.Replaced"/>
    public KeyRange[] Replaced => KeyRange.Union(_replaced);

    /// <summary>True when a range is saved whole because no replica has its notes.</summary>
    public bool LacksNotes { get; private set; }

    private IEnumerable<Stretch> Owned => set.Owners.Zip(set.Ranges, (group, range) => new Stretch(group, KeysOf(range.From, range.To)));

    public void AddAll()
    {
        foreach (var owned in Owned)
            AddWhole(owned);
    }

    /// <param name="earlier">The same part in the parent.</param>
    public async Task AddChangesAsync(CutReader reader, UInt128 since, SavedPart earlier, BackupCipher cipher)
    {
        var places = earlier.Revisions!.Places.Open(cipher);
        var ranges = earlier.Owners!.Select((group, i) => (group, KeysOf(places[i], places.ElementAtOrDefault(i + 1)))).ToDictionary();
        foreach (var some in Owned.Chunk(OutlinesAtOnce))
        {
            foreach (var (owned, outline) in some.Zip(await Task.WhenAll(some.Select(OutlineAsync)).ConfigureAwait(false)))
            {
                if (outline is not null)
                    AddChanges(owned, KeptOf(owned)!.Value, outline, since);
                else
                    AddWhole(owned);
                LacksNotes |= outline is null && KeptOf(owned) is not null;
            }
        }

        KeyRange? KeptOf(Stretch owned)
        {
            if (!SavesKeys(owned.Group) || !ranges.TryGetValue(owned.Group.Value, out var old))
                return null;
            return owned.Range.Within(old) is { IsEmpty: false } kept ? kept : null;
        }

        Task<ChangeOutline?> OutlineAsync(Stretch owned) =>
            KeptOf(owned) is null ? Task.FromResult<ChangeOutline?>(null) : reader.OutlineAsync(owned.Group, since);
    }

    private static KeyRange KeysOf(byte[] from, byte[]? to) =>
        new([StateSpace.MachineSpace, .. from], to is null ? KeyRange.OfMachine.To : [StateSpace.MachineSpace, .. to]);

    private bool SavesKeys(GroupId group) => cut.Marks.GetValueOrDefault(group)?.SavesKeys is true;

    private void AddChanges(Stretch owned, KeyRange kept, ChangeOutline outline, UInt128 since)
    {
        AddWhole(owned with { Range = owned.Range with { To = kept.From } });
        _replaced.AddRange(outline.Cleared.Select(kept.Within));
        if (outline.HasRows)
            Stretches.Add(new Stretch(owned.Group, kept, new WantedChanges(since, outline.Fingerprint)));
        AddWhole(owned with { Range = owned.Range with { From = kept.To } });
    }

    private void AddWhole(Stretch stretch)
    {
        _replaced.Add(stretch.Range);
        if (SavesKeys(stretch.Group) && !stretch.Range.IsEmpty)
            Stretches.Add(stretch);
    }
}
