using System.Text.Json;
using Actors.Edge.Control;
using Actors.Edge.Hosting;
using Actors.Edge.Peers;
using Actors.Hosting;
using Actors.Node.Commands;
using Actors.Storage;

namespace Actors.Node.Network;

/// <summary>Keeps the name server's knowledge of the edges: from any node that answers, or else from a file and its own probes.</summary>
/// <param name="given">For the nodes of the command line. The others are learned from them.</param>
/// <param name="warn">Prints a line.</param>
internal sealed class ZoneSource(NodeClient given, string file, Action<string> warn) : IDisposable
{
    private const int RoundsBetweenLessons = 30;
    private const int MaxOthers = 8;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    private readonly HealthProbe _probe = new();
    private readonly Dictionary<Uri, NodeClient> _clients = [];
    private Uri? _followed;     // null while no node answers
    private Stored _known = null!;
    private string _saved = "";
    private Task<Dictionary<string, string>?>? _lesson;
    private long _round;
    private bool _keepsForgottenEdges;

    /// <summary>The token goes to no node without TLS if the given ones have it. Loopback counts only on the nodes' machine.</summary>
    private IEnumerable<Uri> Nodes => given.Nodes.Union(
        from node in _known.Nodes
        orderby _known.Status.Edges.Any(edge => edge.Name == node.Key), Random.Shared.Next()
        let url = Uri.TryCreate(node.Value, UriKind.Absolute, out var parsed) ? parsed : null
        where url is not null && given.Nodes.Any(own => own.Scheme == url.Scheme && (own.IsLoopback || !url.IsLoopback))
        select url);

    /// <exception cref="CommandException">No node answers, and there is no file.</exception>
    public async Task<NetworkStatus> StartAsync()
    {
        var stored = Load();
        try
        {
            var status = await ReadAsync(given);
            _followed = given.Preferred;
            _known = stored is not null && status.HasForgottenEdgesOf(stored.Status)
                ? stored
                : new Stored(status, stored?.Status.Domain == status.Domain ? stored.Nodes : []);
        }
        catch (CommandException e) when (stored is not null && e.ExitCode == ExitCode.Unavailable)
        {
            warn($"starting with the zone in {file}, because {e.Message}");
            _known = stored;
        }

        return _known.Status;
    }

    public async Task<NetworkStatus> NextAsync()
    {
        // A report on all nodes waits for the silent ones, so no round waits for it.
        if (_lesson is { IsCompleted: true })
        {
            _known = _known with { Nodes = await _lesson ?? _known.Nodes };
            _lesson = null;
        }

        if (await BestViewAsync() is not { } view)
        {
            if (_followed is not null)
                warn("no node answers, so the answers name those of the last known edges that answer a probe");
            (_followed, _round) = (null, 0);
            return await ProbeKnownAsync();
        }

        if (await InPlaceOfAsync(view) is { } kept)
        {
            _followed = view.Node;
            return kept;
        }

        _keepsForgottenEdges = false;
        (_known, _followed) = (_known with { Status = view.Status }, view.Node);
        if (_round++ % RoundsBetweenLessons == 0)
            _lesson ??= LearnAsync(view.Node);
        Save();
        return _known.Status;
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
            client.Dispose();
        _probe.Dispose();
    }

    private static async Task<NetworkStatus> ReadAsync(NodeClient client) =>
        (await client.RequireAsync(HttpMethod.Get, "/v1/edges")).As<NetworkStatus>();

    /// <summary>A node that is cut off takes the other edges for silent. Then further nodes are asked too, all at once.</summary>
    private async Task<View?> BestViewAsync()
    {
        var first = _followed is null ? null : await ViewOfAsync(_followed);
        if (first is { Status.HasProbes: true } && 2 * first.Heard > first.Status.Edges.Count)
            return first;
        var others = await Task.WhenAll(Nodes.Where(node => node != _followed).Take(given.Nodes.Count + MaxOthers).Select(ViewOfAsync));
        return others.Prepend(first).OfType<View>().MaxBy(view => (view.Heard, view.Status.HasProbes));
    }

    /// <returns>Null without an answer, and for a learned address that belongs to another network by now.</returns>
    private async Task<View?> ViewOfAsync(Uri node)
    {
        if (!_clients.TryGetValue(node, out var client))
            _clients[node] = client = given.At(node);
        try
        {
            var status = await ReadAsync(client);
            return given.Nodes.Contains(node) || status.Domain == _known.Status.Domain ? new View(node, status) : null;
        }
        catch (CommandException)
        {
            return null;
        }
    }

    /// <returns>The base URL of each node. Null without an answer.</returns>
    private async Task<Dictionary<string, string>?> LearnAsync(Uri from)
    {
        try
        {
            using var client = given.At(from);
            using var patient = client.With(TimeSpan.FromSeconds(ClientCommand.DefaultTimeoutSeconds));
            return (await patient.StatusAsync(NetworkService.Name)).Nodes.ToDictionary(
                node => node.Name, node => node.Http.Length > 0 ? node.Http : _known.Nodes.GetValueOrDefault(node.Name, ""));
        }
        catch (CommandException)
        {
            return null;
        }
    }

    /// <summary>The zone to answer from while a node has forgotten the edges. Null if its view replaces the known zone.</summary>
    private async Task<NetworkStatus?> InPlaceOfAsync(View view)
    {
        if (!view.Status.HasForgottenEdgesOf(_known.Status))
            return null;
        var probed = await ProbeKnownAsync();

        // The edges may only be restarting, so an empty zone never replaces the file.
        if (!probed.Edges.Any(edge => edge.State is NetworkStatus.Serving or NetworkStatus.Unreachable))
            return view.Status.Edges.Count == 0 ? view.Status : null;
        if (!_keepsForgottenEdges)
            warn($"{view.Node} no longer knows the edges, so the answers name the last known ones while they answer: check its disk");
        _keepsForgottenEdges = true;
        return probed;
    }

    private async Task<NetworkStatus> ProbeKnownAsync() =>
        _known.Status with { Edges = await Task.WhenAll(_known.Status.Edges.Select(ProbeAsync)) };

    private async Task<EdgeStatus> ProbeAsync(EdgeStatus edge)
    {
        if (!edge.IsForViewers || !NodeAddress.TryParse(edge.Viewers, out var viewers, out _))
            return edge;
        var addresses = edge.Publish.Select(host => viewers with { Host = host }).DefaultIfEmpty(viewers);
        var answers = await Task.WhenAll(addresses.Select(StateAtAsync));
        var state = Array.Find([NetworkStatus.Serving, NetworkStatus.Unreachable], answers.Contains);
        return edge with { State = state ?? NetworkStatus.Silent };

        async Task<string> StateAtAsync(NodeAddress address)
        {
            if (!await _probe.IsHealthyAsync(address, ProbeTimeout))
                return NetworkStatus.Silent;
            var isOpen = edge.TlsPort is not { } port || await HealthProbe.CanConnectAsync(address with { Port = port }, ProbeTimeout);
            return isOpen ? NetworkStatus.Serving : NetworkStatus.Unreachable;
        }
    }

    private Stored? Load()
    {
        try
        {
            return File.Exists(file) ? Json.Read<Stored>(File.ReadAllBytes(file)) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            warn($"{file} cannot be read: {e.Message}");
            return null;
        }
    }

    /// <summary>Writes the file when more than figures have changed.</summary>
    private void Save()
    {
        var (status, nodes) = _known;
        var edges = status.Edges.Select(
            edge => new { edge.Name, edge.Region, edge.Viewers, edge.TlsPort, edge.Publish, edge.State, edge.Weight });
        var outline = JsonSerializer.Serialize(new { status.Domain, status.Networks, status.Places, status.Locations, edges, nodes });
        if (outline == _saved)
            return;
        _saved = outline;
        try
        {
            Durable.CreateDirectory(Path.GetDirectoryName(file)!);
            Durable.ReplaceFile(file, Json.Write(_known));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warn($"a restart needs a node, because {file} cannot be written ({e.Message}): name another place with --zone-file");
        }
    }

    private sealed record View(Uri Node, NetworkStatus Status)
    {
        public int Heard => Status.Edges.Count(edge => edge.State != NetworkStatus.Silent);
    }

    /// <param name="Nodes">The base URL of each node, by its name.</param>
    private sealed record Stored(NetworkStatus Status, Dictionary<string, string> Nodes);
}
