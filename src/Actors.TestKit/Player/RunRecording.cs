using Actors.Membership;
using Actors.Replication;

namespace Actors.TestKit;

/// <summary>Keeps everything that happens in a simulation, for a player or a picture. Give it to <see cref="SimulationOptions.Recording"/>. It changes nothing in the run.</summary>
/// <remarks>It keeps every message between nodes, so it needs memory: about 10 MB for a run of a swarm.
/// A second simulation with the same recording replaces the first.</remarks>
public sealed class RunRecording
{
    internal List<Sent> Messages { get; } = [];

    internal List<Standing> Standings { get; } = [];

    /// <summary>For each of <see cref="Standings"/>, when it began.</summary>
    internal List<long> StandingsAt { get; } = [];

    internal List<Noted> Notes { get; } = [];

    internal Noted? Violation { get; private set; }

    /// <summary>The nodes of a picture, from top to bottom. Empty for all that have sent or received a message.</summary>
    internal IReadOnlyList<string> Shown { get; set; } = [];

    /// <summary>True when a picture says which text each member delivers.</summary>
    internal bool ShowsTexts { get; set; }

    /// <summary>Writes a page that shows the run. It is one file, which works without a server and loads nothing.</summary>
    /// <param name="to">Gets the page.</param>
    /// <param name="title">A short text about the run.</param>
    /// <param name="schedule">The faults of the run, one on each line.</param>
    public void WritePlayer(TextWriter to, string title, string schedule)
    {
        ArgumentNullException.ThrowIfNull(to);
        PlayerPage.Write(to, this, title, schedule);
    }

    /// <summary>Writes an SVG picture of the run. It suits a run of at most a few dozen messages, like a scene.</summary>
    /// <param name="to">Gets the picture.</param>
    /// <param name="title">What the picture shows.</param>
    public void WritePicture(TextWriter to, string title)
    {
        ArgumentNullException.ThrowIfNull(to);
        to.Write(RunPicture.Draw(this, title));
    }

    /// <summary>Forgets all messages that <paramref name="isWanted"/> refuses. It is called in the order in which they arrived.</summary>
    internal void Keep(Predicate<Sent> isWanted) => Messages.RemoveAll(message => !isWanted(message));

    /// <summary>Forgets everything up to now but the roles.</summary>
    internal void Cut()
    {
        Messages.Clear();
        Notes.Clear();
    }

    internal void Begin()
    {
        Cut();
        Standings.Clear();
        StandingsAt.Clear();
        Violation = null;
    }

    internal void Add(Sent message) => Messages.Add(message.Message is Broadcast.Authenticated envelope ? message with { Message = envelope.Read() ?? envelope } : message);

    internal void Add(long now, Standing standing)
    {
        Standings.Add(standing);
        StandingsAt.Add(now);
    }

    internal void Note(long now, string node, string what) => Notes.Add(new Noted(now, node, what));

    internal void Break(long now, string property, string detail) => Violation = new Noted(now, property, detail);
}

/// <summary>A message between two nodes. Times are in ticks of virtual time.</summary>
/// <param name="At">When it was sent.</param>
/// <param name="Arrived">When it arrived, or was lost.</param>
/// <param name="To">The address of the actor that it was for.</param>
/// <param name="Lost">Why it never arrived; empty when it did.</param>
internal readonly record struct Sent(long At, long Arrived, NodeId FromNode, NodeId ToNode, string To, object Message, string Lost);

/// <summary>Something that was noted about a node, or about the whole run when <paramref name="Node"/> is empty.</summary>
internal sealed record Noted(long At, string Node, string What);
