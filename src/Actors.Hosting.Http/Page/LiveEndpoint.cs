using System.Buffers;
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

    public async Task GetAsync(HttpContext context)
    {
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
            AddStatus(first);
            await SendAsync();
            for (; ; first = null)
            {
                var picture = await watch.LookAsync(interval / 2, first);
                var groups = picture.Status.Groups;
                AddStatus(picture.Status);
                events.Add("trials", new { picture.Trials, picture.Up });
                events.AddChanged("broadcast", picture.Broadcast, group => group.Group);
                events.Add("application", picture.Application);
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

        async Task SendAsync()
        {
            await response.Body.WriteAsync(events.Take(), end.Token);
            await response.Body.FlushAsync(end.Token);
        }
    }

    /// <summary>Events as text. An event is left out when it is the same as the last one with its name.</summary>
    private sealed class ChangedEvents
    {
        private readonly Dictionary<(string Event, string Item), byte[]> _sent = [];
        private readonly ArrayBufferWriter<byte> _text = new();

        public void Add<T>(string name, T data) => Add(name, "", JsonSerializer.SerializeToUtf8Bytes(data, JsonSerializerOptions.Web));

        /// <summary>Adds an event for each item that has changed.</summary>
        public void AddChanged<T>(string name, IEnumerable<T> items, Func<T, string> key)
        {
            foreach (var item in items)
                Add(name, key(item), JsonSerializer.SerializeToUtf8Bytes(item, JsonSerializerOptions.Web));
        }

        /// <summary>The text since the last call.</summary>
        public ReadOnlyMemory<byte> Take()
        {
            if (_text.WrittenCount == 0)
                _text.Write(": alive\n\n"u8);
            var text = _text.WrittenMemory.ToArray();
            _text.ResetWrittenCount();
            return text;
        }

        private void Add(string name, string item, byte[] data)
        {
            if (_sent.TryGetValue((name, item), out var last) && last.AsSpan().SequenceEqual(data))
                return;
            _sent[(name, item)] = data;
            _text.Write("event: "u8);
            _text.Write(System.Text.Encoding.ASCII.GetBytes(name));
            _text.Write("\ndata: "u8);
            _text.Write(data);      // compact JSON has no line ends
            _text.Write("\n\n"u8);
        }
    }
}
