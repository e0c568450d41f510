using System.Net.ServerSentEvents;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;

namespace Actors.Hosting.Http.Page;

/// <summary><c>GET /v1/live</c>: the state of the cluster and its changes, as server-sent events for the page.</summary>
internal sealed class LiveEndpoint(
    StatusEndpoint status, ClusterWatch watch, IHostApplicationLifetime lifetime, IEnumerable<IApiFeature> features)
{
    /// <summary>A change of roles should be seen as it happens.</summary>
    private static readonly TimeSpan DuringChange = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(1);

    /// <summary>A status asks every node about every group.</summary>
    private static readonly TimeSpan PerGroup = TimeSpan.FromMilliseconds(5);

    /// <summary>The recordings of other nodes may come a little later. So the last rows of the time line are sent again.</summary>
    private const int SecondsAgain = 3;

    public async Task GetAsync(ApiRequest request)
    {
        var context = request.Context;
        _ = new Query(context);
        var response = context.Response;
        EventStream.SetHeaders(response);
        if (HttpMethods.IsHead(context.Request.Method))
            return;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        var events = new ChangedEvents();
        var lastRow = 0L;
        IReadOnlyList<string> rowNodes = [];
        var interval = DuringChange;
        try
        {
            // The first picture needs only the status. It does not wait for 15 minutes of recordings from every node.
            var first = await status.CollectAsync(null);
            AddStatus(first with { Retired = null });
            await SendAsync();
            for (; ; first = null)
            {
                var picture = await watch.LookAsync(interval / 2, first);
                var groups = picture.Status.Groups;
                var hasRetired = picture.Status.Retired is not null;
                AddStatus(hasRetired ? picture.Status.With(await ProjectionEndpoints.TryListAsync(request)) : picture.Status);
                events.Add("trials", new { picture.Trials, picture.Up });
                events.AddChanged("broadcast", picture.Broadcast, group => group.Group);
                events.Add("application", picture.Application);
                events.Add("checks", picture.Checks);
                events.Add("events", picture.Events);
                List<string> names = [.. picture.Status.Nodes.Select(node => node.Name)];
                (lastRow, rowNodes) = (names.SequenceEqual(rowNodes) ? lastRow : 0, names);     // each row has a column for each node
                events.Add("time", new { nodes = names, rows = picture.Rows.Where(row => row.Second > lastRow - SecondsAgain) });
                lastRow = picture.Rows.Count > 0 ? picture.Rows[^1].Second : 0;
                await SendAsync();
                var isSettled = groups.All(group => group.Members.Any(member => Roles.Leads(member.Role)));
                interval = (isSettled ? Usual : DuringChange) + (groups.Count * PerGroup);
                await Task.Delay(interval, end.Token);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The page was closed, or the node stops.
        }

        void AddStatus(StatusDocument document)
        {
            foreach (var (name, data) in features.SelectMany(feature => feature.PageData()))
                events.Add(name, data);
            events.Add("minority", document.Minority);
            events.Add("nodes", document.Nodes);
            events.Add("levels", document.LevelWaits ?? []);
            events.Add("groups", document.Groups.Select(group => group.Name));
            events.AddChanged("group", document.Groups, group => group.Name);
            events.Add("retired", document.Retired ?? []);
            events.Add("disks", new { Warnings = document.Warnings ?? [], Transfers = document.Transfers ?? [] });
            var backlogs = BacklogEntry.Lines(document);
            var stuck = document.Stuck ?? [];
            events.Add("health", new { Name = document.Cluster, document.Weakest, Stuck = stuck, document.Backup, Backlogs = backlogs });
        }

        Task SendAsync() => EventStream.SendAsync(response, events.Take(), end.Token);
    }

    /// <summary>An event is left out when it is the same as the last one with its name.</summary>
    private sealed class ChangedEvents
    {
        private readonly Dictionary<(string Event, string Item), string> _sent = [];
        private List<SseItem<string>> _events = [];

        public void Add<T>(string name, T data) => Add(name, "", JsonSerializer.Serialize(data, JsonSerializerOptions.Web));

        /// <summary>Adds an event for each item that has changed.</summary>
        public void AddChanged<T>(string name, IEnumerable<T> items, Func<T, string> key)
        {
            foreach (var item in items)
                Add(name, key(item), JsonSerializer.Serialize(item, JsonSerializerOptions.Web));
        }

        /// <summary>The events since the last call.</summary>
        public List<SseItem<string>> Take() => Interlocked.Exchange(ref _events, []);

        private void Add(string name, string item, string data)
        {
            if (_sent.GetValueOrDefault((name, item)) != data)
                _events.Add(new SseItem<string>(_sent[(name, item)] = data, name));
        }
    }
}
