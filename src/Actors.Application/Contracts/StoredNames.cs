using System.Collections.Concurrent;
using Actors.Backups;
using Actors.Clustering;

namespace Actors.Contracts;

/// <summary>Tells the cluster which names are in events and waiting messages, and finds those for which this program has no type.</summary>
/// <param name="known">The names of this program's types.</param>
internal sealed class StoredNames(string application, IEnumerable<string> known)
{
    private readonly HashSet<string> _known = [.. known.Select(SchemaText.Escape)];
    private readonly ConcurrentDictionary<(string Name, StoredIn Place), bool> _noted = [];
    private readonly ConcurrentQueue<KeptContract> _unrecorded = [];

    public void Note(string name, StoredIn place)
    {
        var isKnown = place is StoredIn.None || _noted.ContainsKey((name, place));
        if (!isKnown && _noted.TryAdd((name, place), value: true))
            _unrecorded.Enqueue(new KeptContract(application, SchemaText.Escape(name), Shape: "", place));
    }

    /// <summary>Each name is recorded once, so that an operator can forget it. Only one task may call this.</summary>
    public async Task RecordAsync(RootTable table, RootCopy known)
    {
        if (_unrecorded.IsEmpty)
            return;
        var marks = _unrecorded.ToArray();
        if (ContractRows.MissingIn(known, marks).Count > 0)
            await table.ChangeAsync(copy => ContractRows.MissingIn(copy, marks)).ConfigureAwait(false);
        foreach (var _ in marks)
            _unrecorded.TryDequeue(out var _);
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
