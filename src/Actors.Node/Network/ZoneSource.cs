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

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    private readonly HealthProbe _probe = new();
    private NodeClient _client = given.At(given.Nodes);
    private Stored _known = null!;
    private string _saved = "";
    private Task<Dictionary<string, string>?>? _lesson;
    private long _round;
    private bool _isAlone;

    /// <exception cref="CommandException">No node answers, and there is no file.</exception>
    public async Task<NetworkStatus> StartAsync()
    {
        var stored = Load();
        try
        {
            var status = await ReadAsync();
            Know(new Stored(status, stored?.Status.Domain == status.Domain ? stored.Nodes : []));
        }
        catch (CommandException e) when (stored is not null && e.ExitCode == ExitCode.Unavailable)
        {
            warn($"starting with the zone in {file}, because {e.Message}");
            Know(stored);
        }

        return _known.Status;
    }

    public async Task<NetworkStatus> NextAsync()
    {
        // A report on all nodes waits for the silent ones, so no round waits for it.
        if (_lesson is { IsCompleted: true })
        {
            Know(_known with { Nodes = await _lesson ?? _known.Nodes });
            _lesson = null;
        }

        try
        {
            (_known, _isAlone) = (_known with { Status = await BestViewAsync() }, false);
            if (_round++ % RoundsBetweenLessons == 0)
                _lesson ??= LearnAsync(_client.Preferred);
            Save();
            return _known.Status;
        }
        catch (CommandException e)
        {
            if (!_isAlone)
                warn($"the answers name those of the last known edges that answer a probe: {e.Message}");
            (_isAlone, _round) = (true, 0);
            return _known.Status with { Edges = await Task.WhenAll(_known.Status.Edges.Select(ProbeAsync)) };
        }
    }

    public void Dispose()
    {
        _client.Dispose();
        _probe.Dispose();
    }

    private static (int Heard, bool HasProbes) WorthOf(NetworkStatus status) =>
        (status.Edges.Count(edge => edge.State != NetworkStatus.Silent), status.HasProbes);

    /// <summary>A node that is cut off takes the other edges for silent. Then the next node is asked too.</summary>
    private async Task<NetworkStatus> BestViewAsync()
    {
        var status = await ReadAsync();
        var isDoubtful = 2 * WorthOf(status).Heard <= status.Edges.Count || !status.HasProbes;
        if (!isDoubtful || _client.Nodes.Count == 1)
            return status;
        _client.PreferNext();
        var other = await ReadAsync();
        return WorthOf(other).CompareTo(WorthOf(status)) >= 0 ? other : status;
    }

    /// <summary>A learned address may belong to another network by now.</summary>
    private async Task<NetworkStatus> ReadAsync()
    {
        try
        {
            var status = (await _client.RequireAsync(HttpMethod.Get, "/v1/edges")).As<NetworkStatus>();
            return given.Nodes.Contains(_client.Preferred) || status.Domain == _known.Status.Domain
                ? status
                : throw new CommandException(ExitCode.Unavailable, $"{_client.Preferred} has the domain {status.Domain}");
        }
        catch (CommandException)
        {
            _client.PreferNext();
            throw;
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

    /// <summary>The token goes to no node without TLS if the given ones have it. Loopback counts only on the nodes' machine.</summary>
    private void Know(Stored known)
    {
        _known = known;
        var learned = known.Nodes.OrderBy(node => known.Status.Edges.Any(edge => edge.Name == node.Key))
            .Select(node => Uri.TryCreate(node.Value, UriKind.Absolute, out var url) ? url : null).OfType<Uri>()
            .Where(url => given.Nodes.Any(own => own.Scheme == url.Scheme && (own.IsLoopback || !url.IsLoopback)));
        Uri[] nodes = [.. given.Nodes.Union(learned)];
        if (nodes.SequenceEqual(_client.Nodes))
            return;
        _client.Dispose();
        _client = given.At(nodes);
    }

    private async Task<EdgeStatus> ProbeAsync(EdgeStatus edge)
    {
        if (!edge.IsForViewers || !NodeAddress.TryParse(edge.Viewers, out var viewers, out _))
            return edge;
        var addresses = edge.Publish.Select(host => viewers with { Host = host }).DefaultIfEmpty(viewers);
        var answers = await Task.WhenAll(addresses.Select(address => _probe.IsHealthyAsync(address, ProbeTimeout)));
        return edge with { State = answers.Contains(true) ? NetworkStatus.Serving : NetworkStatus.Silent };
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
        var edges = status.Edges.Select(edge => new { edge.Name, edge.Region, edge.Viewers, edge.Publish, edge.State, edge.Weight });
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

    /// <param name="Nodes">The base URL of each node, by its name.</param>
    private sealed record Stored(NetworkStatus Status, Dictionary<string, string> Nodes);
}
