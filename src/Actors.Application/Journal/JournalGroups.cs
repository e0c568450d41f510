using System.IO.Hashing;
using System.Text;
using Actors.Persistence.Import;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>Finds the group of a persistence id. It hands out no client while the number of groups differs from the stored one, because actors would then recover without their events.</summary>
/// <remarks>The first write stores the number. Until then the groups are empty, so backups can be restored into them.</remarks>
/// <param name="clients">A client for each group.</param>
/// <param name="setting">The path of the setting for the number of groups.</param>
/// <param name="awaitsImport">True while this node expects an import, which may not have begun yet.</param>
internal sealed class JournalGroups(IReadOnlyList<JournalClient> clients, string setting, Func<bool>? awaitsImport = null)
{
    private readonly ImportGate _gate = new(clients[0], awaitsImport);
    private volatile bool _isOpen;      // true when this node has seen that the journal is founded, and that no import runs
    private volatile int _stored;       // 0 until this node has seen the journal founded

    public int Count => clients.Count;

    /// <summary>For reads that need neither the right number of groups nor the end of an import.</summary>
    public IReadOnlyList<JournalClient> Unchecked => clients;

    public IReadOnlyList<string> Names => field ??= [.. clients.Select(client => client.Group.Id.Value)];

    /// <summary>The index of the group of <paramref name="id"/>. Stored data depends on this hash.</summary>
    public static int IndexOf(string id, int count) =>
        count == 1 ? 0 : (int)(XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(id)) % (ulong)count);

    /// <summary>The same groups with another time limit for their requests.</summary>
    public JournalGroups Within(TimeSpan limit) =>
        new([.. clients.Select(client => client.Within(limit))], setting, awaitsImport) { _stored = _stored };

    public int IndexOf(string id) => IndexOf(id, Count);

    public Task<JournalLayout> LayoutAsync() => clients[0].LayoutAsync();

    public ValueTask<JournalClient> ReaderAsync(string id) => ReaderAsync(IndexOf(id));

    /// <summary>Waits while an import runs, because the journal lacks events then.</summary>
    public async ValueTask<JournalClient> ReaderAsync(int group)
    {
        if (!_isOpen && await _gate.PassAsync().ConfigureAwait(false) is { IsFounded: true } layout)
            (_stored, _isOpen) = (layout.Groups, true);
        return Checked(group);
    }

    /// <summary>A client that works during an import too: for that import, and for operators.</summary>
    public async ValueTask<JournalClient> UngatedAsync(int group)
    {
        if (_stored == 0 && await LayoutAsync().ConfigureAwait(false) is { IsFounded: true } layout)
            _stored = layout.Groups;
        return Checked(group);
    }

    public async ValueTask<JournalClient> WriterAsync(string id)
    {
        await FoundAsync().ConfigureAwait(false);
        return await ReaderAsync(id).ConfigureAwait(false);
    }

    public async ValueTask FoundAsync()
    {
        if (_stored > 0)
            return;
        (_stored, var import) = await clients[0].FoundAsync(Count, isSeparate: true).ConfigureAwait(false);
        _isOpen = !_gate.IsClosedIn(import);
    }

    /// <summary>Fails unless each group commits a command within <paramref name="limit"/>, and the number of groups is right.</summary>
    public async Task ProbeAsync(TimeSpan limit)
    {
        Task[] probes = [.. clients.Select(client => client.ProbeAsync(limit))];
        var all = Task.WhenAll(probes);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A wrong number is reported first, because it can be the reason why another group does not start.
        if (probes[0].IsCompletedSuccessfully)
            await UngatedAsync(0).ConfigureAwait(false);
        await all.ConfigureAwait(false);
    }

    /// <summary>False when the places are of another journal, so that a reader after them would miss new events.</summary>
    public async Task<bool> HasReachedAsync(long[] places)
    {
        await ReaderAsync(0).ConfigureAwait(false);
        if (places.Length != Count)
            return false;
        foreach (var (client, place) in clients.Zip(places))
        {
            if (place <= (await client.ReadAllAsync("", 0, 0).ConfigureAwait(false)).Last)
                continue;

            if (!await client.GivesPlacesAboveAsync(place).ConfigureAwait(false))
                return false;
        }

        return true;
    }

    private JournalClient Checked(int group) => _stored == 0 || _stored == Count
        ? clients[group]
        : throw new ConfigurationException(
            $"{setting} = {Count} is refused: the journal was founded with groups = {_stored}, and the number cannot change");
}
