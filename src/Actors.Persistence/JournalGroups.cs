using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Akka.Configuration;

namespace Actors.Persistence;

/// <summary>Finds the group of a persistence id. It hands out no client while the number of groups differs from the stored one, because actors would then recover without their events.</summary>
/// <remarks>The first write stores the number. Until then the groups are empty, so backups can be restored into them.</remarks>
internal sealed class JournalGroups(IReadOnlyList<JournalClient> clients)
{
    private const string Setting = "akka.persistence.journal.replicated.groups";
    private const int MaxGroups = 64;

    private volatile int _stored;       // 0 until this node has seen the journal founded

    public int Count => clients.Count;

    /// <summary>The names of the groups that <paramref name="config"/> asks for.</summary>
    /// <exception cref="ConfigurationException">The number is out of range.</exception>
    public static IEnumerable<string> Names(Config config)
    {
        var text = config.GetString(Setting, "1");
        return int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count is >= 1 and <= MaxGroups
            ? Enumerable.Range(1, count).Select(number => number == 1 ? "persistence" : $"persistence-{number}")
            : throw new ConfigurationException($"{Setting} = {text} is not a number from 1 to {MaxGroups}");
    }

    /// <summary>The index of the group of <paramref name="id"/>. Stored data depends on this hash.</summary>
    public int IndexOf(string id) => Count == 1 ? 0 : (int)(XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(id)) % (ulong)Count);

    public ValueTask<JournalClient> ReaderAsync(string id) => ReaderAsync(IndexOf(id));

    public async ValueTask<JournalClient> ReaderAsync(int group)
    {
        if (_stored == 0 && await clients[0].GroupsAsync().ConfigureAwait(false) is > 0 and var stored)
            _stored = stored;
        return Checked(group);
    }

    public async ValueTask<JournalClient> WriterAsync(string id)
    {
        if (_stored == 0)
            _stored = await clients[0].FoundAsync(Count).ConfigureAwait(false);
        return Checked(IndexOf(id));
    }

    private JournalClient Checked(int group) => _stored == 0 || _stored == Count
        ? clients[group]
        : throw new ConfigurationException($"{Setting} = {Count} is refused: the journal was founded with groups = {_stored}, and the number cannot change");
}
