using System.Text;

namespace Actors.Persistence.Projections;

/// <summary>The events that a projection reads.</summary>
/// <remarks>Akka.Streams has a <c>Source</c> too, so this one is not in the namespace <c>Actors.Persistence</c>.</remarks>
public sealed class Source
{
    private const string DefaultPlugin = "akka.persistence.journal.replicated";

    private Source(string tag, string plugin) => (TagName, Plugin) = (tag, plugin);

    /// <summary>All events of the journal.</summary>
    public static Source All { get; } = new("", DefaultPlugin);

    /// <summary>Empty for all events.</summary>
    internal string TagName { get; }

    internal string Plugin { get; }

    /// <summary>The events with a tag.</summary>
    public static Source Tag(string tag) => Encoding.UTF8.GetByteCount(tag) is > 0 and <= JournalClient.MaxIdBytes
        ? new Source(tag, DefaultPlugin)
        : throw new ArgumentException($"a tag has 1 to {JournalClient.MaxIdBytes} bytes", nameof(tag));

    /// <summary>The same events of another replicated journal, such as <c>akka.persistence.journal.tenant-b</c>.</summary>
    public Source In(string journalPluginId) => new(TagName, journalPluginId);

    /// <summary>A text such as <c>tag 'order'</c>. The cluster stores it, to notice a changed source.</summary>
    public override string ToString() =>
        (TagName.Length == 0 ? "all events" : $"tag '{TagName}'") + (Plugin == DefaultPlugin ? "" : $" in {Plugin}");

    /// <summary>The journal of the source with a stored text.</summary>
    internal static string PluginIn(string storedSource) =>
        storedSource == All.ToString() || storedSource.EndsWith('\'') ? DefaultPlugin : storedSource.Split(" in ")[^1];

    /// <summary>True when an event of this source with these tags also belongs to the source with a stored text.</summary>
    internal bool WasIn(string storedSource, IReadOnlyList<string> tags) =>
        tags.Append("").Any(tag => new Source(tag, Plugin).ToString() == storedSource);
}
