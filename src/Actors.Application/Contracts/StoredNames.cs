using System.Collections.Concurrent;
using System.Threading.Channels;
using Actors.Backups;
using Actors.Clustering;

namespace Actors.Contracts;

/// <summary>Tells the cluster which names are in events and waiting messages, and finds those for which this program has no type.</summary>
/// <param name="known">The names of this program's types.</param>
internal sealed class StoredNames(string application, IEnumerable<string> known)
{
    private readonly HashSet<string> _known = [.. known.Select(SchemaText.Escape)];
    private readonly ConcurrentDictionary<(string Name, StoredIn Place), bool> _noted = [];
    private readonly Channel<KeptContract> _news = Channel.CreateUnbounded<KeptContract>();
    private readonly List<KeptContract> _unrecorded = [];

    public void Note(string name, StoredIn place)
    {
        var isKnown = place is StoredIn.None || _noted.ContainsKey((name, place));
        if (!isKnown && _noted.TryAdd((name, place), value: true))
            _news.Writer.TryWrite(new KeptContract(application, SchemaText.Escape(name), Shape: "", place));
    }

    public void Note(KeptContract row) => _news.Writer.TryWrite(row);

    /// <summary>Waits for new names, and records each once, so that an operator can forget it. Only one task may call this.</summary>
    public async Task RecordAsync(ClusterNode node, CancellationToken stop)
    {
        if (_unrecorded.Count == 0)
            await _news.Reader.WaitToReadAsync(stop).ConfigureAwait(false);
        while (_news.Reader.TryRead(out var mark))
            _unrecorded.Add(mark);
        if (ContractRows.MissingIn(node.Metadata, _unrecorded).Count > 0)
            await ContractAdmission.TableOf(node).ChangeAsync(copy => ContractRows.MissingIn(copy, _unrecorded)).ConfigureAwait(false);
        _unrecorded.Clear();
    }

    /// <summary>Null when this program has a type for each stored name.</summary>
    public string? WhyIncomplete(RootCopy copy)
    {
        var names = ContractAdmission.KeptIn(copy, application)
            .Where(kept => kept.StoredIn is StoredIn.Events or StoredIn.Messages && !_known.Contains(kept.Name))
            .Select(kept => $"'{kept.Name}' ({(kept.StoredIn is StoredIn.Events ? "events" : "waiting messages")})")
            .ToList();
        return names.Count == 0 ? null : $"this release has no type for the stored {string.Join(", ", names)}: keep a type with each "
            + "[Name], or run 'actors contracts forget NAME' if none of its values is left";
    }
}
