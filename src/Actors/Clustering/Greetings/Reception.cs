using System.Collections.Concurrent;
using Actors.Replication;
using Actors.Replication.Operations;
using Actors.Sharding;
using Actors.Wire;

namespace Actors.Clustering;

/// <summary>Answers the visits of client nodes, and creates the groups that they want.</summary>
internal sealed class Reception(string cluster, LocalRoot local, AddressBook book, Jobs jobs, Func<IEnumerable<RegionWait>> regionWaits)
{
    private const int MaxWanted = 256;

    private readonly ConcurrentDictionary<string, bool> _creating = [];
    private readonly ConcurrentDictionary<string, string> _refusals = [];

    /// <summary>Null until the node has started its catalog.</summary>
    public Func<Definition, Task>? Create { get; set; }

    public Welcome Answer(Visit visit)
    {
        if (visit.Release is { } release && release < ReleaseVersions.OldestPeer)
        {
            var refusal = $"this client runs Actors {release} and is refused: upgrade it to {ReleaseVersions.OldestPeer} or later";
            return new Welcome(cluster, 0, local.Card) { Trouble = refusal };
        }

        var copy = local.Copy;
        if (local.Refusal is not null || local.Identity is not { } identity || copy.Cursor == 0)
            return new Welcome(cluster, 0, local.Card) { Trouble = local.Condition };
        var welcome = new Welcome(cluster, identity.Id, local.Card);
        return (visit.Cluster.Length > 0 && visit.Cluster != cluster) || (visit.Id != 0 && visit.Id != identity.Id) ? welcome : welcome with
        {
            Others = visit.Searches ? [.. book.Cards] : [],
            Page = visit.Cursor < copy.Cursor ? copy.PageAfter(visit.Cursor) : null,
            Trouble = visit.Id != 0 && local.LeadsRoot ? CreateAll(visit.Wanted) : "",
            RegionWaits = [.. regionWaits()],
        };
    }

    /// <summary>Begins the creations, and returns the reason why an earlier one was refused.</summary>
    private string CreateAll(IReadOnlyList<Definition> wanted)
    {
        if (_refusals.Count >= MaxWanted)
            _refusals.Clear();
        foreach (var group in wanted.Where(
            group => Create is not null && _creating.Count < MaxWanted && _creating.TryAdd(group.Name, true)))
            jobs.Start(
                $"create {group} for a client node", _ => CreateAsync(new Definition(group.Name, IsKeyspace: false, group.Settings)));
        return wanted.Select(group => _refusals.GetValueOrDefault(group.Name)).FirstOrDefault(why => why is not null) ?? "";
    }

    private async Task CreateAsync(Definition wanted)
    {
        try
        {
            await Create!(wanted).ConfigureAwait(false);
            _refusals.TryRemove(wanted.Name, out _);
        }
        catch (Exception e) when (e is ArgumentException or OperationFailedException { Outcome: Outcome.Unavailable })
        {
            _refusals[wanted.Name] = $"{local.Card.Name} cannot create {wanted}: {e.Message}";
        }
        finally
        {
            _creating.TryRemove(wanted.Name, out _);
        }
    }
}
