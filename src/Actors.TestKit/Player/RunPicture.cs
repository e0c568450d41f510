using System.Globalization;
using System.Net;
using System.Text;
using Actors.Replication;

namespace Actors.TestKit;

/// <summary>Draws a short recording as an SVG picture: nodes as lines, messages as arrows, time from left to right.</summary>
internal sealed class RunPicture
{
    private const int Left = 76;
    private const int Top = 34;
    private const int Pitch = 62;
    private const int LongestGap = 96;
    private const int CrashWidth = 16;      // a crash stands behind what happened at the same moment
    private const string Delivers = "delivers";

    private const string Style = """
        text { font: 12px system-ui, "Segoe UI", Roboto, Arial, sans-serif; fill: #5c6675; }
        .name { font-size: 14px; font-weight: 650; fill: #161b24; }
        .ground { fill: #fff; stroke: #dfe3e9; }
        .life { stroke: #9aa4b2; stroke-width: 2; }
        .message { stroke: #2b5fcc; stroke-width: 1.7; fill: none; }
        .lost { stroke: #c22f2a; stroke-dasharray: 4 3; }
        .kind { fill: #2b5fcc; font-size: 11px; text-anchor: middle; paint-order: stroke; stroke: #fff; stroke-width: 4px; }
        .crash { stroke: #c22f2a; stroke-width: 3; fill: none; }
        .note { fill: #17805a; }
        .does { fill: #17805a; font-size: 11.5px; paint-order: stroke; stroke: #fff; stroke-width: 4px; }
        @media (prefers-color-scheme: dark) {
          text { fill: #98a3b4; } .name { fill: #e7ebf2; } .ground { fill: #161a21; stroke: #2a303b; } .life { stroke: #5d6878; }
          .message { stroke: #7ba6ff; } .lost, .crash { stroke: #ff7a70; } .kind { fill: #7ba6ff; stroke: #161a21; } .note { fill: #45c893; } .does { fill: #45c893; stroke: #161a21; }
        }
        """;

    private readonly RunRecording _run;
    private readonly IReadOnlyList<string> _nodes;
    private readonly List<Noted> _notes;
    private readonly SortedDictionary<long, double> _places = [];       // of the moments, in the order of time
    private readonly StringBuilder _svg = new();

    private RunPicture(RunRecording run)
    {
        _run = run;
        _nodes = run.Shown.Count > 0 ? run.Shown : [.. run.Messages.SelectMany(message => new[] { message.FromNode.Value, message.ToNode.Value }).Distinct().Order(StringComparer.Ordinal)];
        _notes = [.. run.Notes.Where(note => _nodes.Contains(note.Node) && (note.What == "crash" || note.What.StartsWith(Delivers, StringComparison.Ordinal))), .. Roles()];
        var moments = run.Messages.SelectMany(message => new[] { message.At, message.Arrived }).Concat(_notes.Select(note => note.At)).Distinct().Order().ToList();
        var (place, before) = ((double)Left + 20, moments.Count > 0 ? moments[0] : 0);
        foreach (var moment in moments)
        {
            place += Gap(moment - before);
            _places[moment] = place;
            before = moment;
        }
    }

    /// <summary>The picture. Its size depends on the number of moments in the run.</summary>
    public static string Draw(RunRecording run, string title) => new RunPicture(run).Draw(title);

    /// <summary>
    /// The room between two moments, in pixels. It grows with the logarithm of the time, because what follows at once and what follows after a time-out must both fit. Moments within 0.1 ms
    /// share a place.
    /// </summary>
    internal static double Gap(long ticks) => ticks < TimeSpan.TicksPerMillisecond / 10 ? 0 : Math.Min(LongestGap, 24 + (16 * Math.Log2(1 + (ticks / (double)TimeSpan.TicksPerMillisecond))));

    private string Draw(string title)
    {
        var width = (_places.Count > 0 ? _places.Values.Max() : Left) + 96;
        var height = Top + (Pitch * (_nodes.Count - 1)) + 40;
        Add($"""<svg xmlns="http://www.w3.org/2000/svg" width="{width:0}" height="{height}" viewBox="0 0 {width:0} {height}" role="img"><title>{Escape(title)}</title><style>{Style}</style>""");
        Add($"""<rect class="ground" x="0.5" y="0.5" width="{width - 1:0}" height="{height - 1}" rx="10"/>""");
        foreach (var node in _nodes)
        {
            var crash = _notes.Find(note => note.Node == node && note.What == "crash");
            Add($"""<text class="name" x="16" y="{Y(node) + 5}">{Escape(node)}</text><line class="life" x1="{Left}" x2="{(crash is null ? width - 20 : _places[crash.At] + CrashWidth):0.#}" y1="{Y(node)}" y2="{Y(node)}"/>""");
        }

        foreach (var message in _run.Messages.Where(message => message.FromNode != message.ToNode))
            Draw(message);
        foreach (var note in _notes)
            Draw(note);
        return _svg.Append("</svg>\n").ToString();
    }

    private void Draw(Sent message)
    {
        var (x1, y1, x2, y2) = (_places[message.At], Y(message.FromNode.Value), _places[message.Arrived], Y(message.ToNode.Value));
        var isLost = message.Lost.Length > 0;
        if (isLost)
            (x2, y2) = (x1 + ((x2 - x1) * 0.8), (int)(y1 + ((y2 - y1) * 0.8)));
        var angle = Math.Atan2(y2 - y1, x2 - x1);
        string Wing(double turn) => string.Create(CultureInfo.InvariantCulture, $"{x2 - (9 * Math.Cos(angle + turn)):0.#} {y2 - (9 * Math.Sin(angle + turn)):0.#}");
        Add($"""<path class="message{(isLost ? " lost" : "")}" d="M{x1:0.#} {y1}L{x2:0.#} {y2}M{Wing(0.4)}L{x2:0.#} {y2}L{Wing(-0.4)}"/>""");
        // A step of a broadcast has many arrows with the same name: the last one has it written on it.
        if (_run.Messages.FindLast(other => other.At == message.At && other.Message.GetType() == message.Message.GetType()) == message || message.Message is not Broadcast.BroadcastMessage)
            Add($"""<text class="kind" x="{x1 + ((x2 - x1) * 0.42):0.#}" y="{y1 + ((y2 - y1) * 0.42) + 4:0.#}">{message.Message.GetType().Name}</text>""");
    }

    private void Draw(Noted note)
    {
        var (x, y) = (_places[note.At], Y(note.Node));
        if (note.What == "crash")
            Add($"""<path class="crash" d="M{x + CrashWidth - 7:0.#} {y - 7}l14 14m0-14l-14 14"/>""");
        else
            Add($"""<circle class="note" cx="{x:0.#}" cy="{y}" r="4.5"/><text class="does" x="{x + 7:0.#}" y="{y - 8}">{Escape(note.What.StartsWith(Delivers, StringComparison.Ordinal) && !_run.ShowsTexts ? Delivers : note.What)}</text>""");
    }

    /// <summary>The nodes that take another role than they had at the beginning.</summary>
    private IEnumerable<Noted> Roles()
    {
        var roles = new Dictionary<string, ReplicaRole>();
        for (var i = 0; i < _run.Standings.Count; i++)
        {
            var (at, node, role) = (_run.StandingsAt[i], _run.Standings[i].Node.Value, _run.Standings[i].Role);
            if (!_nodes.Contains(node) || role is not (ReplicaRole.Primary or ReplicaRole.Head or ReplicaRole.Middle or ReplicaRole.Tail or ReplicaRole.Backup) || roles.GetValueOrDefault(node) == role)
                continue;
            roles[node] = role;
            if (_run.Messages.Count > 0 && at > _run.Messages[0].At)
                yield return new Noted(at, node, role.ToString().ToLowerInvariant());
        }
    }

    private int Y(string node)
    {
        var lane = 0;
        while (_nodes[lane] != node)
            lane++;
        return Top + (Pitch * lane);
    }

    private void Add(FormattableString text) => _svg.Append(text.ToString(CultureInfo.InvariantCulture)).Append('\n');

    private static string Escape(string text) => WebUtility.HtmlEncode(text);
}
